# shellcheck shell=bash disable=SC2034
# Sourced, after control-plane.sh: the version of the Kubernetes servers with which Skiff is compared.
PEER_VERSION=1.34
# Gates that it has, and that later versions turn on.
LATER_GATES=ImageVolume,ContainerRestartRules,EnvFiles,HostnameOverride,HPAConfigurableTolerance,MaxUnavailableStatefulSet,ResourceHealthStatus
LATER_GATES+=,DeploymentReplicaSetTerminatingReplicas,StrictIPCIDRValidation,RelaxedServiceNameValidation,DRAPartitionableDevices,DRADeviceTaints
LATER_GATES+=,DRAConsumableCapacity,DRAExtendedResource,DRADeviceBindingConditions

# Sets PEER_FLAGS from PEER_GATES, and gives them and the peer's version to our apiservers.
emulate_peer() {
    local gates=MutatingAdmissionPolicy${PEER_GATES:+,$PEER_GATES}
    PEER_FLAGS=("--feature-gates=${gates//,/=true,}=true" --runtime-config=admissionregistration.k8s.io/v1beta1=true)
    [ "${PEER_GATES:-}" != none ] || PEER_FLAGS=()
    CP_APISERVER_FLAGS+=("--emulated-version=$PEER_VERSION" "${PEER_FLAGS[@]}")
}
