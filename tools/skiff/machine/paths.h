/* Where Skiff keeps its files on a machine. The names are kubeadm's where kubeadm has one. */
#pragma once

#define CONFIG_DIR           "/etc/kubernetes"
#define SETTINGS_FILE        CONFIG_DIR "/skiff.yaml"
#define STATE_FILE           CONFIG_DIR "/skiff-state.json"
#define PKI_DIR              CONFIG_DIR "/pki"
#define CA_FILE              PKI_DIR "/ca.crt"
#define ENCRYPTION_FILE      PKI_DIR "/encryption.yaml"
#define ADMIN_KUBECONFIG     CONFIG_DIR "/admin.conf"
#define KUBELET_KUBECONFIG   CONFIG_DIR "/kubelet.conf"
#define PROXY_KUBECONFIG     CONFIG_DIR "/kube-proxy.conf"
#define FLOW_KUBECONFIG      CONFIG_DIR "/flow.conf"
#define BOOTSTRAP_KUBECONFIG CONFIG_DIR "/bootstrap-kubelet.conf"
#define CONTAINERD_CONFIG    CONFIG_DIR "/containerd.toml"
#define STATIC_PODS_DIR      CONFIG_DIR "/manifests"
#define MANIFESTS_DIR        CONFIG_DIR "/addons"
/* kube-proxy rewrites this file, and may write to nothing else, so it has a directory to itself. */
#define DISCOVERY_DIR    CONFIG_DIR "/discovery"
#define API_SERVERS_FILE DISCOVERY_DIR "/api-servers"
/* The agent's record of the store's disk and of its other members. */
#define STORE_RECORD_FILE CONFIG_DIR "/skiff-store.json"
#define BACKUP_QUEUE_FILE CONFIG_DIR "/skiff-backup-command.json"

#define DATA_DIR        "/var/lib/skiff"
#define VOLUMES_DIR     DATA_DIR "/volumes"
#define RESERVE_FILE    DATA_DIR "/reserved-space"
#define STORE_DIR       "/var/lib/etcd-lite"
#define STORE_DATA_DIR  STORE_DIR "/data"
#define KUBELET_DIR     "/var/lib/kubelet"
#define KUBELET_PKI_DIR KUBELET_DIR "/pki"
/* With nodeRegistration.offlineRestart. Without it, the kubelet deletes both. */
#define OFFLINE_DIR       KUBELET_DIR "/skiff-offline"
#define PROXY_OFFLINE_DIR OFFLINE_DIR "/kube-proxy"
/* On a worker; each holds a certificate and its key. */
#define KUBELET_CLIENT_PAIR KUBELET_PKI_DIR "/kubelet-client-current.pem"
#define KUBELET_SERVER_PAIR KUBELET_PKI_DIR "/kubelet-server-current.pem"
#define PROXY_CERTIFICATE   PKI_DIR "/kube-proxy.crt"
#define RENEWAL_TOKEN_FILE  PKI_DIR "/renewal.token"

#define RUN_DIR         "/run/skiff"
#define CNI_PLUGINS_DIR RUN_DIR "/cni"
#define FLOW_DIR        RUN_DIR "/flow"
#define FLOW_SOCKET     FLOW_DIR "/collector.sock"
#define FLOATING_DIR    RUN_DIR "/floating-address"
/* What the agent could not do in its last pass, for `skiff status`. */
#define AGENT_PROBLEMS_FILE RUN_DIR "/agent-problems"
/* The store's peer URLs of the machines that last said they are control planes; not verified. */
#define DISCOVERED_FILE RUN_DIR "/discovered-control-planes"

/* The kubelet writes it into containerd.cniConfigDirectory. */
#define CNI_CONFIG_NAME "10-skiff.conflist"

#define PAUSE_IMAGE "skiff.local/pause:1"

enum {
    API_PORT = 6443,
    STORE_CLIENT_PORT = 2379,
    STORE_PEER_PORT = 2380,
    KUBELET_PORT = 10250,
    VXLAN_PORT = 8472,
    WIREGUARD_PORT = 51820,
};

/* The directory of the running skiff program, which also holds the components. */
const char *paths_programs(void);
/* When that program was built, in seconds since 1970. A clock that is earlier has not been set. */
long long paths_build_time(void);
/* The path of a file that is shipped with the programs, such as "deploy/up" or "images": beside
 * their directory in a package, further up in a checkout. NULL if it is missing. The caller frees
 * it. */
char *paths_find_shipped(const char *relative);
