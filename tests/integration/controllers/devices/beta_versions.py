"""resource.k8s.io/v1beta1 and v1beta2, which --runtime-config turns on."""
from api_checks import check_equal, named
from objects import CLAIMS, GROUP, api, gets, offer, pod, refusal

OLD = GROUP + "beta1"
basic = {"attributes": {"numa": {"int": 1}}}
offer("beta", "n1", [])
written = named("beta", apiVersion="resource.k8s.io/v1beta1", kind="ResourceSlice", spec={
    "driver": "beta", "nodeName": "n2", "pool": {"name": "p", "generation": 1, "resourceSliceCount": 1}, "devices": [{"name": "d", "basic": basic}]})
applied = [api.ask("PATCH", f"{OLD}/resourceslices/beta?fieldManager=m", written, media_type="application/apply-patch+yaml").body for _ in range(2)]
check_equal("a v1beta1 slice comes back as it was applied", (written["spec"], applied[0]), (applied[0].get("spec"), applied[1]))
for version in ("", "beta2"):
    check_equal(f"v1{version} shows it without `basic`", [{"name": "d", **basic}], api.must("GET", f"{GROUP}{version}/resourceslices/beta")["spec"]["devices"])
request = {"name": "r", "deviceClassName": "beta"}
api.must("POST", f"{OLD}/namespaces/default/resourceclaims", named("beta", spec={"devices": {"requests": [request]}}))
check_equal("a v1beta1 request gets its defaults", {"deviceClassName": "beta", "allocationMode": "ExactCount", "count": 1},
            api.must("GET", f"{CLAIMS}/beta")["spec"]["devices"]["requests"][0]["exactly"])
pod("beta")
gets("and its device", "beta", "n2", "d")
answer = api.ask("POST", f"{OLD}/namespaces/kube-system/resourceclaims", named("admin", spec={"devices": {"requests": [{**request, "adminAccess": True}]}}))
check_equal("admin access needs the namespace's label there, too", True, "admin-access: true" in refusal(answer))
