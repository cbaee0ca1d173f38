"""Ordinary objects for the generators."""


def pod_spec(image="app:1", **more):
    return {"containers": [{"name": "c", "image": image}], **more}


def template(app="a", image="app:1", **more):
    return {"metadata": {"labels": {"app": app}}, "spec": pod_spec(image, **more)}


def pod(name, app="a", image="app:1", **more):
    return {"kind": "Pod", "metadata": {"name": name, "labels": {"app": app}}, "spec": pod_spec(image, **more)}


def workload(kind, name="a", image="app:1", **spec):
    selector = {"app": name} if kind == "ReplicationController" else {"matchLabels": {"app": name}}
    return {"kind": kind, "metadata": {"name": name}, "spec": {"selector": selector, "template": template(name, image), **spec}}


def set_image(target, image):
    return {"patch": target, "type": "strategic", "with": {"spec": {"template": {"spec": pod_spec(image)}}}}
