/* The checks of `skiff status`. Each prints its lines, and skips what an earlier cause affects. */
#pragma once
#include "tools/skiff/status/report.h"

/* machine_checks.c */
void status_check_setup(struct report *report);
void status_check_address(struct report *report);
void status_check_certificates(struct report *report);
void status_check_mounts(struct report *report);
void status_check_runtime_database(struct report *report);
void status_check_services(struct report *report);
void status_check_changes(struct report *report);
void status_check_runtime(struct report *report);
void status_check_backups(struct report *report);
void status_check_disk_space(struct report *report);
void status_check_firewall(struct report *report);
void status_check_agent(struct report *report);

/* protection_check.c */
void status_check_protection(struct report *report);

/* proxy_check.c */
void status_check_proxy(struct report *report);
/* Needs no API, and so is not skipped after a cause. */
void status_check_avoided_nodes(struct report *report);

/* cluster_checks.c */
void status_check_store(struct report *report);
/* The API, and through it the nodes, the add-ons, the volumes and the pod network. */
void status_check_cluster(struct report *report);

/* floating_check.c */
void status_check_floating_address(struct report *report);

/* effect_checks.c */
void status_check_settings(struct report *report);
/* Follows status_check_cluster(). */
void status_check_effects(struct report *report);
