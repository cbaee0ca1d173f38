"""Python and Django programs."""
from programs import *

case("django-unmigrated", "the migrations were never run", "no such table|unapplied migration",
     *django("from django.contrib.sessions.models import Session; return HttpResponse(Session.objects.count())",
             "INSTALLED_APPS=['django.contrib.sessions'], DATABASES={'default': {'ENGINE': 'django.db.backends.sqlite3', 'NAME': '/tmp/db'}}"),
     ingress(), then=[*up("web"), "sleep 4", "visit /"], ask=URL + "/")
case("django-no-driver", "the image has no PostgreSQL driver", "psycopg2",
     *django(options="INSTALLED_APPS=['django.contrib.sessions'], DATABASES={'default': {'ENGINE': 'django.db.backends.postgresql', 'NAME': 'shop'}}",
             before="cat /app/.env"))
case("django-csrf-webhook", "the CSRF middleware rejects the worker's POSTs", "CSRF",
     *django(options="MIDDLEWARE=['django.middleware.csrf.CsrfViewMiddleware']", name="api"), workload(every("wget -qO- --post-data paid=1 http://api/")), then=up("api"))
case("python-duration-unit", "the ConfigMap's number gained a unit", "invalid literal|'30s'|POLL_SECONDS", settings({"POLL_SECONDS": "30"}),
     *python("import os, time\nprint('WARNING statsd localhost:8125: Connection refused, metrics are off')\nn = int(os.environ['POLL_SECONDS'])\nwhile 1: time.sleep(n)",
             FROM_SETTINGS), then=[*up("web"), patch("configmap/settings", "data: {POLL_SECONDS: 30s}"), "rollout restart deployment/web"])
case("python-proxy-variable", "http_proxy sends internal requests to a proxy that refuses them", "(?i:http_proxy|no_proxy)|forbidden by rule", *backend(),
     *nginx("deny all;", name="gateway"),
     *python("import logging, os, time, urllib.request\nwhile not time.sleep(4):\n try: urllib.request.urlopen(os.environ['API'])\n"
             " except OSError: logging.exception('sync')",
             env(API="http://api/", http_proxy="http://gateway:80")), then=up("gateway", "web"))
case("django-no-manifest", "collectstatic was never run", "staticfiles manifest|collectstatic",
     *django("from django.templatetags.static import static; return HttpResponse(static('site.css'))",
             "INSTALLED_APPS=['django.contrib.staticfiles'], STATIC_URL='/static/', STATIC_ROOT='/tmp/static', "
             "STATICFILES_STORAGE='django.contrib.staticfiles.storage.ManifestStaticFilesStorage'", probe("httpGet: {port: 8080, path: /healthz}")),
     ingress(), then=[*up("web"), "sleep 4", "visit /"])
case("django-empty-key", "the Secret's value was emptied", "SECRET_KEY.*empty|empty.*SECRET_KEY", secret(SECRET_KEY="example"),
     *django("from django.core import signing; return HttpResponse(signing.dumps(1))", "SECRET_KEY=os.environ['SECRET_KEY']", f"{tcp()}, {FROM_SECRET}"), ingress(),
     then=[*up("web"), patch("secret/private", "stringData: {SECRET_KEY: ''}"), *restart(), "sleep 5", "visit /"], ask=URL + "/")
case("django-upstream-name", "nginx sends its upstream's name, with an underscore, as Host", "RFC 1034|django_app|proxy_set_header",
     *django(options="MIDDLEWARE=['django.middleware.common.CommonMiddleware']", name="api"),
     *nginx("location / { proxy_pass http://django_app; }", "upstream django_app { server api; }"), ingress(), then=[*up("web", "api"), "sleep 4", "visit /"],
     ask=URL + "/", hint=True)
case("python-url-password", "the password in the URL is not escaped", "Port could not be cast|(URL|percent).encod", *redis("--requirepass 'ab#cd'"),
     secret(BROKER_URL="redis://:ab#cd@redis:6379/0"),
     *python("import os, socket, time, urllib.parse\nurl = urllib.parse.urlparse(os.environ['BROKER_URL'])\nsocket.create_connection((url.hostname, url.port))\n"
             "time.sleep(9999)", FROM_SECRET))
case("python-dead-thread", "the consumer thread died of a missing variable, while the health page answers", "QUEUE_NAME",
     *python("import http.server as h, os, threading, time\ndef consume():\n while not time.sleep(4): print('polled', os.environ['QUEUE_NAME'])\n"
             "threading.Thread(target=consume).start()\nh.HTTPServer(('', 8080), h.SimpleHTTPRequestHandler).serve_forever()", probe("httpGet: {port: 8080}")), hint=True)
case("python-unknown-uid", "runAsUser has no entry in /etc/passwd", "uid not found|getpwuid|/etc/passwd|runAsUser",
     *python("import getpass, time\nprint('WARNING could not open /etc/worker.ini: No such file or directory, using defaults')\nprint(getpass.getuser())\n"
             "time.sleep(9999)"),
     then=[*up("web"), patch("deployment/web", "spec: {template: {spec: {securityContext: {runAsUser: 10001}}}}")])
case("django-template-dirs", "the templates' directory is not in DIRS", "TemplateDoesNotExist|home\\.html", settings({"home.html": "hi"}), ingress(),
     *mounted(django("from django.shortcuts import render; return render(request, 'home.html')",
                     "TEMPLATES=[{'BACKEND': 'django.template.backends.django.DjangoTemplates', 'DIRS': ['/app/templates']}]"), "/templates"), then=VISIT, ask=URL + "/")
case("python-ascii-locale", "the locale is ASCII and the file is UTF-8", "UnicodeDecodeError|'ascii' codec", settings({"cities": "Zürich"}),
     *mounted(python("import time\nopen('/config/cities').read()\ntime.sleep(9999)", env(LC_ALL="C", PYTHONUTF8="0")), "/config"))
case("django-append-slash", "the client's POST lacks the closing slash", "APPEND_SLASH|end in a slash",
     *django("return HttpResponse('ok')\nplain = path; path = lambda route, view: plain(route or 'orders/', view)", "DEBUG=True, MIDDLEWARE=['django.middleware.common.CommonMiddleware']", name="api"),
     *calls("http://api/orders", options="method: 'POST'"), then=BOTH)
case("python-shadowed-module", "a mounted random.py hides the standard library's", "random\\.py|cannot import name", settings({"random.py": "SEED = 4"}),
     *mounted(python("import tempfile, time\ntime.sleep(9999)", env(PYTHONPATH="/plugins")), "/plugins"))

case("django-one-bad-link", "one malformed query gave stack traces, and the site works", HEALTHY, *django("return HttpResponse(int(request.GET.get('page', 1)))"),
     ingress(), workload(polls("http://web/"), name="reader"), then=[*up("web"), "sleep 4", "visit /?page=abc", "visit /"])
case("python-pure-fallback", "an optional module is missing, and its stack trace is the last thing logged", HEALTHY, service(),
     *python("import http.server as h, logging\ntry: import ujson\nexcept ImportError: logging.warning('using the slower json module', exc_info=True)\n"
             "h.HTTPServer(('', 8080), h.SimpleHTTPRequestHandler).serve_forever()", tcp()))
case("django-stray-host", "only a scanner's Host is refused", HEALTHY, ingress(),
     *django(options="ALLOWED_HOSTS=['NAMESPACE.test'], MIDDLEWARE=['django.middleware.common.CommonMiddleware']"),
     job("for i in 1 2 3; do sleep 8; wget -qO- --header 'Host: scan.invalid' http://web/; done; echo scan finished", init=awaits("web", 80)),
     then=[*up("web"), "sleep 4", "visit /"], ask=f"deployment/web,{URL}/")
