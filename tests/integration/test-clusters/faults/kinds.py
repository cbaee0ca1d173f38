"""What each fault of rules.yaml looks like to a client."""
import time

from api import CONFIG_MAPS, NO_REPLY, Client, named, version_of
from api_checks import check, finish

api, spared = Client(), Client("spared")


def create(name, client=api):
    return client.ask("POST", CONFIG_MAPS, named(name))


def exists(name):
    return spared.ask("GET", f"{CONFIG_MAPS}/{name}")[0] == 200


def current_version():
    return version_of(spared.ask("GET", CONFIG_MAPS)[1])


def watch(client=api, version=None):
    events = client.watch(CONFIG_MAPS, version or current_version())
    return (event["object"].get("code") or event["object"]["metadata"]["name"] for event in events)


create("third")
check("nth fails that request only", [api.ask("PUT", f"{CONFIG_MAPS}/third", named("third"))[0] for _ in range(4)] == [200, 200, 500, 200])
status, answer = create("busy")
check("429 says when to retry, and has no effect", status == 429 and answer["details"]["retryAfterSeconds"] and not exists("busy"))
check("a rule spares a client", create("busy", Client(program="lucky"))[0] == 201)

created = create("contested")[1]
events = watch()
check("an unconditional update cannot conflict", api.ask("PUT", f"{CONFIG_MAPS}/contested", named("contested"))[0] == 200)
check("a conflict lasts until the object is read again", [api.ask("PUT", f"{CONFIG_MAPS}/contested", created)[0] for _ in range(2)] == [409, 409])
check("  and comes with a watch event", next(events) == "contested")
fresh = api.ask("GET", f"{CONFIG_MAPS}/contested")[1]
created["metadata"]["resourceVersion"] = version_of(fresh)
check("  but changes nothing else", fresh == created and api.ask("PUT", f"{CONFIG_MAPS}/contested", fresh)[0] == 200)

check("a write is applied while its reply is lost", create("lost")[0] == NO_REPLY and exists("lost"))
began = time.monotonic()
check("a reply is slow", create("slow")[0] == 201 and time.monotonic() - began >= 0.29)

events = watch()
began = time.monotonic()
create("lags"), create("behind"), create("ends"), create("unseen")
check("a watch lags", next(events) == "lags" and time.monotonic() - began >= 0.29)
check("  keeps its order, and ends", list(events) == ["behind", "ends"])
events = watch()
create("seen"), create("expires"), create("missed")
check("a watch expires in place of an event", list(events) == ["seen", 410])

old = current_version()
create("before")
events, spared_events = watch(), watch(spared)
check("a restart cuts its request off", create("restarts")[0] == NO_REPLY and not exists("restarts"))
check("  ends watches", list(events) == [])
check("  and forgets earlier events", list(watch(version=old)) == [410])
events = watch()
create("after")
check("  a new list can be watched, and a spared watch goes on", next(events) == next(spared_events) == "after")
create("outage")
check("while it is down, only spared clients are served", api.ask("GET", "/version")[0] == NO_REPLY and exists("after"))
finish()
