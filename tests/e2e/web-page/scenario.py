"""The browser's part of tests/e2e/web-page.sh. The checks run in order and build on each other."""
import json
import os
import re
import subprocess
import sys
from pathlib import Path

from selenium.webdriver.common.keys import Keys

from browser import Browser, page_server, wait_for
from waiting import PATIENCE

NS = os.environ["NS"]
CONTROL_PLANES = ["cp-1", "cp-2", "cp-3"]
MARKUP = "<img src=x onerror=document.title='run'><b>bold</b>"
OWN_PODS = ".host .pod[data-target]"
checks = []


def check(function):
    checks.append(function)
    return function


def run(*command, stdin=None):
    done = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=60 * PATIENCE)
    assert done.returncode == 0, f"{command}: {done.stderr}"
    return done.stdout


def kubectl(*arguments, stdin=None):
    return run(os.environ["KUBECTL"], "-n", NS, *arguments, stdin=stdin)


def on_control_planes(*command):
    for host in CONTROL_PLANES:
        run("deploy/host", host, *command)


def set_target_port(port):
    kubectl("patch", "service/my-nest-app", "-p", json.dumps({"spec": {"ports": [{"port": 80, "targetPort": port}]}}))


def choose(page, key):
    """Also puts the old address back at once, as the page does when it happens to be drawn at that moment."""
    page.run("const old = location.href; location.hash = new URLSearchParams({object: arguments[0]}); history.replaceState(null, '', old)", key)


def assert_in_view_on_a_laptop(page, selector, name):
    page.run("return import(new URL('state.js', location.href)).then(({change}) => change({showsProblems: false}))")  # other suites' leftovers
    page.emulate(1366, 680)
    try:
        assert wait_for(lambda: page.run("""scrollTo(0, 0); const box = document.querySelector(arguments[0])?.getBoundingClientRect();
            return box?.height > 0 && box.bottom <= innerHeight""", selector), 5), f"{selector} is out of sight"
        cut = page.run("return [...document.querySelectorAll('.component .name')].filter((e) => e.scrollWidth > e.clientWidth).map((e) => e.textContent)")
        assert not cut, cut
    finally:
        if os.environ.get("SCREENSHOTS"):
            page.screenshot(f"{os.environ['SCREENSHOTS']}/{name}-laptop.png")
        page.emulate(1440, 900)


def keep_picture(page, name):
    if not os.environ.get("SCREENSHOTS"):
        return
    for size, width, height in ("narrow", 390, 1700), ("wide", 1440, 900):
        for scheme in "dark", "light":
            page.emulate(width, height, scheme)
            page.screenshot(f"{os.environ['SCREENSHOTS']}/{name}-{size}-{scheme}.png")


@check
def the_map_shows_the_hosts_and_one_leader_of_each_election(page):
    for host in CONTROL_PLANES + ["worker-1", "worker-2"]:
        page.wait_for_text(".host h3", f"^{host}$")
    for name in "store", "scheduler", "controller-manager":
        page.wait_for_count(f'.component[data-component="{name}"][data-status="leader"]', 1)
    page.wait_for_count('.component[data-component="kubelet"][data-status="running"]', 2)


@check
def the_container_runtime_is_shown_as_its_kubelet_reports_it(page):
    tile = '[data-component="runtime"][data-host="worker-1"]'
    service = f"{os.getcwd()}/build/cluster/hosts/worker-1/service/containerd"
    page.click(f'{tile}[data-status="running"]', "containerd")
    version = kubectl("get", "node/worker-1", "-ojsonpath={.status.nodeInfo.containerRuntimeVersion}")
    page.wait_for_text("#explain dd", re.escape(version))
    page.press(Keys.ESCAPE)
    run("deploy/host", "worker-1", "sv", "down", service)
    try:
        page.wait_for_text(f'{tile}[data-status="down"]', "down", 60)
        keep_picture(page, "no-runtime")
    finally:
        run("deploy/host", "worker-1", "sv", "up", service)
    page.wait_for_text(f'{tile}[data-status="running"]', "containerd", 60)


@check
def the_tour_explains_each_component_and_points_at_it(page):
    page.click("#tour")
    for name in "you", "apiserver", "store", "controller-manager", "scheduler", "kubelet", "runtime", "kube-proxy", "ingress-controller":
        page.wait_for_text(f'#explain .actor[data-component="{name}"]', ".")
        page.wait_for_text(f'.explained[data-component="{name}"]', ".")
        if name == "runtime":
            keep_picture(page, "tour")
            assert_in_view_on_a_laptop(page, "#tour-next", "tour")
        page.click("#tour-next")
    page.press(Keys.ESCAPE)
    page.wait_for_text("#position", "^Live$")


@check
def components_in_pods_leave_a_drained_node(page):
    add_ons = ("kube-system", "k8s-app=kube-dns", "dns"), ("ingress-nginx", "app.kubernetes.io/name=ingress-nginx", "ingress-controller")

    try:
        for namespace, selector, name in add_ons:
            kubectl("drain", "worker-2", f"--pod-selector={selector}", "--delete-emptydir-data")
            kubectl("-n", namespace, "rollout", "status", "deployment", "-l", selector)
            page.wait_for_count(f'.component[data-component="{name}"][data-host="worker-1"]:not([data-status="down"])', 1)
            page.wait_for_count(f'.component[data-component="{name}"][data-host="worker-2"]', 0)
    finally:  # one pod of each returns
        kubectl("uncordon", "worker-2")
        kubectl("cordon", "worker-1")
        for namespace, selector, _ in add_ons:
            kubectl("-n", namespace, "delete", kubectl("-n", namespace, "get", "pods", "-l", selector, "-oname").split()[0])
            kubectl("-n", namespace, "rollout", "status", "deployment", "-l", selector)
        kubectl("uncordon", "worker-1")
    for *_, name in add_ons:
        page.wait_for_count(f'.component[data-component="{name}"]:not([data-status="down"])', 2)


@check
def the_page_follows_the_demo_as_it_is_deployed(page):
    page.run("""window.lit = new Set();
        new MutationObserver(() => document.querySelectorAll('.component.lit').forEach((e) => lit.add(e.dataset.component)))
            .observe(document.getElementById('map'), {subtree: true, attributeFilter: ['class']})""")
    demo = Path("deploy/demo/my-nest-app.yaml").read_text().replace("      nodePort: 30080\n", "")
    demo = demo.replace("namespace: my-nest-app", f"namespace: {NS}").replace("name: my-nest-app", f"name: {NS}", 1)
    kubectl("apply", "-f", "-", stdin=demo.replace("my-nest-app.local", "page.test"))
    assert wait_for(lambda: page.run("return document.getElementById('target').value") == f"{NS}/Deployment/my-nest-app")
    page.wait_for_count(f'{OWN_PODS}[data-state="ready"]', 3)
    page.wait_for_text("#diagnosis", "^Nothing stuck")
    for actor in "kubectl", "deployment controller", "replicaset controller", "scheduler", "kubelet", "containerd":
        page.wait_for_text(".row .actor", f"^{actor}$")
    wanted = {"you", "apiserver", "store", "kubelet"}
    assert wait_for(lambda: wanted <= set(page.run("return [...lit]"))), page.run("return [...lit]")


@check
def what_was_checked_is_folded_away_and_stays_open_once_opened(page):
    page.wait_for_count("#diagnosis details:not([open])", 1)
    page.click("#diagnosis summary", "What was checked")
    choose(page, f"{NS}/Service/my-nest-app")
    page.wait_for_text("#diagnosis", "^Nothing stuckService")
    page.wait_for_text("#diagnosis details[open]", "Checked: the status")
    page.click("#diagnosis summary", "What was checked")
    choose(page, f"{NS}/Deployment/my-nest-app")


@check
def the_schedulers_step_shows_the_nodes_that_it_compared(page):
    page.click('.row[data-component="scheduler"]')
    page.wait_for_text("#explain", "gives the others a score")
    page.wait_for_count("#explain .scores li", 2)
    page.wait_for_count('.lit[data-component="scheduler"]', 1)
    keep_picture(page, "deployed")
    page.press(Keys.ESCAPE)


@check
def scaling_shows_the_new_pod_and_what_changed(page):
    kubectl("scale", "deployment/my-nest-app", "--replicas=4")
    page.wait_for_count(f'{OWN_PODS}[data-state="ready"]', 4)
    page.click('.row[data-component="you"]', "scaled from 3 to 4")
    page.wait_for_text("#explain .changes li", "^spec.replicas34$")
    keep_picture(page, "scaled")
    page.press(Keys.ESCAPE)


@check
def everything_is_reached_by_keyboard(page):
    def tab_to(selector):
        for _ in range(80):
            page.press(Keys.TAB)
            if page.run("return document.activeElement.matches(arguments[0])", selector):
                return
        raise AssertionError(f"Tab does not reach {selector}")

    page.run("document.getElementById('theme').focus()")
    tab_to('[data-component="store"]')
    page.press(Keys.ENTER)
    page.wait_for_text("#explain h2", "Remembers every object")
    tab_to(".pod")
    page.press(Keys.END, Keys.ENTER)
    page.wait_for_text("#explain .kicker", "^Pod$")
    assert page.run("return document.activeElement.matches('.pod:last-child')")
    tab_to("#play")
    page.press(Keys.ENTER)
    page.wait_for_text("#position", "^Step ([2-9]|1[0-9]) of")
    page.press(Keys.ESCAPE)
    tab_to("#waterfall")
    page.press(Keys.HOME, Keys.ARROW_DOWN)
    page.wait_for_text("#explain", "The Deployment controller keeps one ReplicaSet")
    page.press(Keys.ESCAPE)
    page.run("document.getElementById('timeline-tab').focus()")
    page.press(Keys.ARROW_RIGHT)
    page.wait_for_count("#path", 1)


@check
def the_request_path_is_shown_and_breaks_with_the_service(page):
    page.wait_for_text("#path-result .verdict", "^Probably works.*page.test does not resolve")
    assert page.texts(".hop h3") == ["Ingress controller", "Ingress", "Service", "Pods", "Port"], page.texts(".hop h3")
    page.wait_for_text(".hop .name", f"^{NS}/my-nest-app$")
    set_target_port(8080)
    page.wait_for_text('.hop[data-state="broken"]', "port 8080 .* nothing listens")
    keep_picture(page, "path")
    set_target_port("http")
    page.wait_for_text("#path-result .verdict", "^Probably works.*page.test does not resolve")


@check
def a_name_under_localhost_is_suggested_with_the_sandboxs_port(page):
    kubectl("create", "ingress", "tutorial", "--class=nginx", "--rule=page.localhost/*=my-nest-app:80")
    suggested = "return [...document.querySelectorAll('#urls option')].map((e) => e.value).filter((url) => url.includes('page.localhost'))"
    urls = wait_for(lambda: page.run(suggested))
    kubectl("delete", "ingress/tutorial")
    assert urls == ["http://page.localhost:8080/", "http://page.localhost/"], urls


@check
def the_logs_of_all_pods_are_merged_by_time(page):
    page.click("#logs-tab")
    assert wait_for(lambda: len(set(page.texts(".line .source"))) == 4), page.texts(".line .source")
    lines = page.run("return [...document.querySelectorAll('.line')].map((line) => [...line.children].map((e) => e.textContent))")
    assert len({source for _, source, text in lines if "Starting Nest application" in text}) == 4, lines
    times = [time for time, _, _ in lines]
    assert sum(a > b for a, b in zip(times, times[1:])) <= (times[0][:2] == "23"), times  # midnight may pass
    keep_picture(page, "logs")
    choose(page, f"{NS}/Pod/none")
    page.wait_for_count(".line", 0)
    choose(page, f"{NS}/deploy/my-nest-app")
    page.wait_for_text(".line .text", "Starting Nest application")
    page.click("#timeline-tab")


@check
def a_wrong_image_is_named_as_the_cause(page):
    kubectl("set", "image", "deployment/my-nest-app", "app=skiff.local/my-nest-app:typo")
    page.wait_for_text("#diagnosis", "^Stuck.*my-nest-app:typo.*(What to do|Possible fix): ")
    page.wait_for_text("#diagnosis .verdict .aside", "^(verified|likely)$")
    page.wait_for_count(f'{OWN_PODS}[data-state="failing"]', 1)
    page.click(".row[data-failed]")
    keep_picture(page, "wrong-image")
    page.wait_for_text("#diagnosis .verdict", "the new version is not rolling out")
    page.wait_for_text("#problems-toggle.broken", "problem")
    assert_in_view_on_a_laptop(page, "#diagnosis .advice", "wrong-image")
    page.press(Keys.ESCAPE)
    kubectl("rollout", "undo", "deployment/my-nest-app")
    page.wait_for_text("#diagnosis", "^Nothing stuck")


@check
def only_advice_that_was_checked_is_labelled_what_to_do(page):
    labels = page.run("""return import(new URL('diagnosis.js', location.href)).then(({findingBlock}) =>
        ['checked', 'possible', undefined].map((adviceCertainty) => findingBlock({advice: 'Wait.', adviceCertainty}).textContent.trim()))""")
    assert labels == ["What to do: Wait.", "Possible fix: Wait.", "Possible fix: Wait."], labels


@check
def names_from_several_namespaces_include_the_namespace(page):
    page.wait_for_text("#target", f"Deployment {NS}/my-nest-app")
    page.wait_for_text(".pod", "^kube-system")
    page.wait_for_text(OWN_PODS, f"^{NS}")
    shown = page.run("""return Promise.all(['state', 'wording', 'diagnosis'].map((file) => import(new URL(`${file}.js`, location.href))))
        .then(([{state}, {headline}, {findingBlock}]) => {
            const real = state.tree;
            const objects = [state.target.namespace, 'bank'].map((namespace) => ({kind: 'Service', namespace, name: 'web'}));
            const steps = objects.map((object) => ({type: 'write', object, text: 'Service web created'}));
            const headlines = [steps.slice(0, 1), steps].map((some) => {
                state.tree = {value: {steps: some}};
                return headline(some[0]);
            });
            state.tree = real;
            return [...headlines, findingBlock({affects: objects}).textContent.trim()];
        })""")
    assert shown == ["Service web created", f"Service {NS}/web created", f"This also affects: Service {NS}/web, Service bank/web"], shown


@check
def without_a_scheduler_a_new_pod_waits(page):
    on_control_planes("sv", "down", "scheduler")
    page.wait_for_text("#notices", "No scheduler is running")
    kubectl("scale", "deployment/my-nest-app", "--replicas=5")
    page.wait_for_count("#waiting .pod", 1)
    page.wait_for_text("#diagnosis .finding", "scheduler")
    choose(page, f"{NS}/Service/my-nest-app")
    page.wait_for_text("#others", f"{NS}/my-nest-app 4/5|and \\d+ more")  # other suites may have left workloads
    choose(page, f"{NS}/Deployment/my-nest-app")
    keep_picture(page, "no-scheduler")
    on_control_planes("sv", "up", "scheduler")
    page.wait_for_count(f'{OWN_PODS}[data-state="ready"]', 5)


@check
def another_member_takes_over_from_the_stores_leader(page):
    leader = wait_for(lambda: page.run("""return document.querySelector('[data-component="store"][data-status="leader"]')?.dataset.host"""))
    run("deploy/host", leader, "sv", "down", "etcd-lite")
    page.wait_for_text("#notices", f"The store on cp-. has taken over as leader from {leader}")
    run("deploy/host", leader, "sv", "up", "etcd-lite")


@check
def a_leader_that_fell_silent_is_not_shown_beside_its_successor(page):
    """After a power cut that state lasts only seconds, so the page is given such an answer of the collector."""
    statuses = page.run("""return Promise.all(['state.js', 'hosts.js'].map((file) => import(new URL(file, location.href)))).then(([{state}, hosts]) => {
        const real = state.components;
        const member = (name, silentMs) => ({name, components: [{name: 'store', alive: true, leader: true, silentMs}]});
        const value = {hosts: [member('cp-1', 9000), member('cp-2', 100)]};
        const shown = [{value}, {value, failure: {}}].map((answer) => {
            state.components = answer;
            return hosts.copiesOf('store').map(hosts.statusOf);
        });
        state.components = real;
        return shown;
    })""")
    assert statuses == [["follower", "leader"], ["unknown", "unknown"]], statuses


@check
def the_page_outlasts_the_apiservers(page):
    on_control_planes("sv", "down", "apiserver")
    page.wait_for_text("#notices", "The apiserver does not answer")
    page.wait_for_text("#problems-toggle", "unknown|last known", 60)
    assert len(page.texts(OWN_PODS)) == 5
    on_control_planes("sv", "up", "apiserver")
    page.wait_for_text("#connection", "^live$")
    scale = [os.environ["KUBECTL"], "-n", NS, "scale", "deployment/my-nest-app", "--replicas=4"]
    assert wait_for(lambda: subprocess.run(scale, capture_output=True).returncode == 0)
    page.wait_for_count(OWN_PODS, 4)
    page.wait_for_text(".row", "scaled from 5 to 4")


@check
def a_node_that_is_powered_off_stops_responding(page):
    run("deploy/host-stop", "--power-off", "worker-2")
    verdict = run("build/bin/flow", "-n", "kube-system", "tcp://kube-dns:53").splitlines()[0]
    assert "worker-2" in verdict or "worker-2" not in kubectl("-n", "kube-system", "get", "pods", "-l", "k8s-app=kube-dns", "-o", "wide"), verdict
    page.wait_for_text('.host[data-status="down"] header', "worker-2.*not responding")
    page.wait_for_count('[data-component="dns"][data-host="worker-2"][data-status="down"]', 1)
    page.wait_for_text('[data-component="runtime"][data-host="worker-2"] .badge', "^unknown$")


# The next checks use the 50 seconds until the node is marked NotReady.
@check
def markup_from_the_cluster_stays_text(page):
    kubectl("create", "role", MARKUP.replace("/", ""), "--verb=get", "--resource=pods")
    choose(page, f"{NS}/Role/{MARKUP.replace('/', '')}")
    page.wait_for_text(".row", "Role <img src=x")
    assert not page.texts("main img, main b")
    pod = {"nodeName": "worker-1", "terminationGracePeriodSeconds": 0, "restartPolicy": "Never",
           "securityContext": {"runAsNonRoot": True, "runAsUser": 1000, "seccompProfile": {"type": "RuntimeDefault"}},
           "containers": [{"name": "c", "image": "skiff.local/busybox:1", "command": ["sh", "-c", 'echo "$0"; echo "$1"; exit 1', MARKUP, "\x1b[31mred\u202e"],
                           "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}}]}
    kubectl("create", "-f", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "markup"}, "spec": pod}))
    choose(page, f"{NS}/Pod/markup")
    page.wait_for_text("#diagnosis pre", "<b>bold</b>")
    page.wait_for_text("#diagnosis pre", r"\nred\\u202e$")
    change = {"metadata": {"annotations": {"note": "new"}}, "spec": {"containers": [{"name": "c", "image": MARKUP}]}}
    kubectl("patch", "pod/markup", "-p", json.dumps(change), "--as", MARKUP, "--as-group=system:masters")
    page.click(".row", "note")
    page.wait_for_text("#explain ins", "<b>bold</b>")
    page.wait_for_text("#explain dd", "^<img src=x")
    page.click("#logs-tab")
    page.wait_for_text(".line .text", "^<img src=x.*</b>$")
    assert not page.texts("main img, main b") and page.driver.title == "Skiff flow"
    page.press(Keys.ESCAPE)
    page.click("#timeline-tab")


@check
def the_value_of_a_variable_never_reaches_the_page(page):
    secret = "Zx81hunter2Qq"
    kubectl("create", "deployment", "quiet", "--image=none", "--replicas=0")
    choose(page, f"{NS}/Deployment/quiet")
    page.wait_for_text(".row", "quiet created")
    page.run("""const secret = arguments[0];
        window.leaked = false;
        window.watcher = new MutationObserver(() => (leaked ||= document.body.outerHTML.includes(secret)));
        watcher.observe(document.body, {subtree: true, childList: true, characterData: true})""", secret)
    kubectl("set", "env", "deployment/quiet", f"PASSWORD={secret}")
    page.click('.row[data-component="you"]', "env")
    page.wait_for_text("#explain .changes", "env")
    assert not page.run("watcher.disconnect(); return leaked"), "the page has shown the value"
    page.wait_for_text("#explain ins", r"\*\*\*")
    page.press(Keys.ESCAPE)


@check
def an_object_that_is_deleted_or_never_existed_is_shown_as_gone(page):
    kubectl("create", "deployment", "brief", "--image=none", "--replicas=0")
    choose(page, f"{NS}/Deployment/brief")
    page.click(".row", "brief created")
    kubectl("delete", "deployment/brief")
    page.wait_for_text("#diagnosis", "^GoneDeployment brief")
    page.wait_for_text("#episode", "brief deleted")
    subprocess.run([os.environ["KUBECTL"], "-n", NS, "create", "deployment", "refused", "--image=none", "--replicas=-1"], capture_output=True)
    choose(page, f"{NS}/Deployment/refused")
    page.wait_for_text("#diagnosis", "^GoneDeployment refused")
    page.wait_for_text("#diagnosis .finding", "replicas")
    choose(page, f"{NS}/Deployment/never")
    page.wait_for_text("#diagnosis", "^GoneDeployment never")
    page.run("document.getElementById('episode').dispatchEvent(new Event('change'))")  # from a menu that was open when its steps went
    the_browser_reported_no_error(page)
    page.wait_for_text("#timeline-notes", r"^No steps are recorded for this object\.$")


@check
def two_quick_clicks_do_not_leave_the_tour(page):
    page.click("#tour")
    page.click("#tour-next")
    page.wait_for_text("#explain .kicker", " 2 of")
    page.run("const back = document.getElementById('tour-back'); back.click(); back.click()")
    page.wait_for_text("#explain .kicker", " 1 of", 5)
    page.press(Keys.ESCAPE)


@check
def a_thousand_pods_are_drawn_but_only_the_steps_in_view(page):
    deployment = json.loads(kubectl("get", "deployment/my-nest-app", "-o", "json"))
    deployment["metadata"] = {"name": "many"}
    spec = deployment["spec"]
    spec["replicas"], spec["template"]["spec"]["schedulingGates"] = 1000, [{"name": "never"}]
    spec["selector"]["matchLabels"] = spec["template"]["metadata"]["labels"] = {"app": "many"}
    kubectl("create", "-f", "-", stdin=json.dumps(deployment))
    choose(page, f"{NS}/Deployment/many")
    assert wait_for(lambda: len(page.texts("#waiting .pod[data-target]")) == 1000, 60)
    page.wait_for_text("#timeline-total", "^[1-9],[0-9]{3} steps")
    page.wait_for_text("#diagnosis", "scheduling gate")

    def select_last():  # steps that still arrive may move it out of view
        page.run("document.getElementById('waterfall').focus()")
        page.press(Keys.END)
        return wait_for(lambda: len(page.texts('.row[aria-selected="true"]')) == 1, 1)

    assert wait_for(select_last)
    assert len(page.texts(".row")) < 100
    keep_picture(page, "thousand-pods")
    page.press(Keys.ESCAPE)
    kubectl("delete", "deployment/many", "--wait=false")
    choose(page, f"{NS}/Deployment/my-nest-app")


@check
def a_user_of_one_namespace_sees_only_that(page):
    kubectl("create", "rolebinding", "viewer", "--clusterrole=view", "--user=viewer")
    with page_server("--as=viewer", "-n", NS) as address:
        page.driver.get(f"{address}#object={NS}/Deployment/my-nest-app")
        page.wait_for_text("#notices", "You may not list nodes")
        page.wait_for_text(".row", "Deployment my-nest-app|Pod .* not ready")  # the latest episode, before or after worker-2 is NotReady
        page.wait_for_text(OWN_PODS, "my-nest-app")
        keep_picture(page, "few-rights")
        everything = page.driver.page_source
        assert "kube-system" not in everything and "ingress-nginx" not in everything
        choose(page, "my-nest-app/Deployment/my-nest-app")
        page.wait_for_text("#diagnosis", "forbidden")
        assert not page.texts(".row")
    page.wait_for_text("#notices", "server has stopped")


@check
def a_phone_needs_no_sideways_scrolling(page):
    page.driver.get(f"{os.environ['PAGE']}#object={NS}/Deployment/my-nest-app")
    page.emulate(360, 740, "dark")
    for tab, content in ("path", ".hop"), ("logs", ".line"), ("timeline", ".row"):
        page.click(f"#{tab}-tab")
        page.wait_for_text(content, ".")
        assert page.run("return document.documentElement.scrollWidth") <= 360, tab
    page.emulate(1440, 900)


@check
def the_lost_node_becomes_not_ready_and_comes_back(page):
    page.wait_for_text("#notices", "worker-2 is NotReady", 60)
    page.wait_for_text("#diagnosis .finding", "worker-2")
    page.wait_for_text(".row", "Pod .* not ready")
    keep_picture(page, "lost-node")
    run("deploy/host-start", "worker-2")
    page.wait_for_text('.host[data-status="up"] header', "^worker-2Ready$")


def opens_on(page, problem):
    """Only the first answer opens the list, and a slow one delays the next, so each attempt loads the page again."""
    page.driver.get(os.environ["PAGE"])
    wait_for(lambda: page.texts('#problems-toggle[data-state]:not([data-state="checking"])'))
    return any(problem in text for text in page.texts(".problem"))


@check
def the_page_opens_on_a_server_that_fails_everyone_and_agrees_with_the_terminal(page):
    program = "http.createServer((_, response) => response.writeHead(502).end()).listen(8080); process.on('SIGTERM', process.exit)"
    own = "-n", f"{NS}-502"
    kubectl("create", "namespace", own[1])
    kubectl(*own, "create", "deployment", "gateway", "--image=skiff.local/my-nest-app:1", "--port=8080", "--", "node", "-e", program)
    kubectl(*own, "expose", "deployment/gateway")
    kubectl(*own, "create", "ingress", "gateway", "--class=nginx", "--rule=gateway.test/*=gateway:8080")
    address = kubectl("-n", "ingress-nginx", "get", "service/ingress-nginx-controller", "-ojsonpath={.spec.clusterIP}")

    def visit_and_ask():
        subprocess.run(["deploy/host", "worker-1", "curl", "-sm5", "-HHost: gateway.test", f"[{address}]" if ":" in address else address], capture_output=True)
        findings = json.loads(run("build/bin/flow", *own, "ingress/gateway", "-ojson"))["diagnosis"]["findings"]
        return [finding["message"] for finding in findings if "the program answers 502" in finding["message"]]

    try:
        messages = wait_for(visit_and_ask, 40)
        assert messages, "the terminal does not see the failed requests"
        with Browser() as visitor:
            # Clients keep coming: a single failure just after the pod became ready may not count.
            wait_for(lambda: visit_and_ask() and opens_on(visitor, messages[0]), 40)
            visitor.wait_for_text("#problems:not([hidden]) .problem", re.escape(messages[0]))
            keep_picture(visitor, "problems")
            visitor.run("[...document.querySelectorAll('.problem')].find((line) => line.textContent.includes(arguments[0])).click()", messages[0])
            visitor.wait_for_text("#diagnosis", "^Stuck.*" + re.escape(messages[0]))
    finally:
        kubectl("delete", "namespace", own[1])


@check
def a_slow_answer_does_not_look_like_health(page):
    page.hold("objects", "problems", "diagnosis", "tree", "path", "logs")
    try:
        page.driver.get(os.environ["PAGE"])
        page.click("#problems-toggle", "Checking")
        page.wait_for_text("#problems", "Checking")
        page.wait_for_text("#diagnosis", "^Checking")
        page.hold("problems", "diagnosis", "tree", "path", "logs")
        choose(page, f"{NS}/Deployment/my-nest-app")
        for tab, words in ("path", "Checking"), ("logs", "Reading"), ("timeline", "Loading"):
            page.click(f"#{tab}-tab")
            page.wait_for_text(f"#{tab}", words)
        # To the page, the answer takes an hour. It must still ask again soon.
        page.run("const now = performance.now.bind(performance); performance.now = () => now() + 3600e3")
        page.hold()
        page.wait_for_text("#problems-toggle", r"^(No|\d+) problem", 60)
        page.wait_for_text("#diagnosis", "^Nothing stuck")
        page.hold("problems", "diagnosis")
        page.wait_for_text("#problems-toggle", "[Cc]hecking", 60)
        page.wait_for_text("#diagnosis", "^Checking")
        keep_picture(page, "checking")
    finally:
        page.hold()


@check
def the_browser_reported_no_error(page):
    errors = [entry["message"] for entry in page.driver.get_log("browser") if entry["source"] != "network"]
    assert not errors, errors


def main():
    passed = 0
    with Browser() as page:
        page.driver.get(os.environ["PAGE"])
        for function in checks:
            what = function.__name__.replace("_", " ")
            try:
                function(page)
            except AssertionError as error:
                print(f"  FAIL  {what}\n        | at {os.path.relpath(__file__)}:{error.__traceback__.tb_next.tb_lineno}\n        | {str(error)[:1500]}", flush=True)
                page.press(Keys.ESCAPE)
            else:
                print(f"  ok    {what}", flush=True)
                passed += 1
    print(f"{passed} passed, {len(checks) - passed} failed")
    return passed != len(checks)


if __name__ == "__main__":
    sys.exit(main())
