/* Runs keepalived while the machine is in the address's network, and gives it the apiserver's
 * health as its priority.
 *
 * keepalived adds addresses for ever, and the kernel of a machine whose processes are frozen or
 * killed would go on answering ARP for them. So they get a short lifetime here, which is renewed
 * for as long as keepalived says that this machine is the holder. */
#include "tools/skiff/floating/supervisor.h"
#include "common/base/log.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/timefmt.h"
#include "common/program/component.h"
#include "tools/skiff/base/patience.h"
#include "tools/skiff/base/vrrp.h"
#include "tools/skiff/floating/api_health.h"
#include "tools/skiff/floating/keepalived.h"
#include "tools/skiff/machine/floating_address.h"

enum { TICK_MS = 500, RENEWAL_MS = 1000, LIFETIME_SECONDS = 4, GRACE_MS = 10000 };

struct supervisor {
    const char *address;
    struct lan lan;
    struct keepalived keepalived;
    struct api_health_rating rating;
    int listener; /* for the other machines' announcements */
    int priority, last_term;
    int64_t renew_at_ms;
};

/* A holder adds one more to its health than its predecessor did. Otherwise a predecessor that was
 * only frozen would, with the same priority and a higher IP address, displace it on waking. */
static int term_of(struct supervisor *supervisor)
{
    struct vrrp_announcement last;
    if (vrrp_receive(supervisor->listener, supervisor->address, &last) &&
        !supervisor->keepalived.is_holder)
        supervisor->last_term = last.priority % API_HEALTH_STEP;
    return supervisor->keepalived.is_holder ? supervisor->last_term % (API_HEALTH_STEP - 1) + 1 : 0;
}

static bool update_priority(struct supervisor *supervisor, struct error **err)
{
    int before = supervisor->priority;
    api_health_rate(&supervisor->rating, api_health_now(), supervisor->keepalived.is_holder,
                    time_monotonic_ms(), patience_ms(GRACE_MS));
    supervisor->priority = (int)supervisor->rating.health + term_of(supervisor);
    return supervisor->priority == before || keepalived_set_priority(supervisor->priority, err);
}

static bool renew(struct supervisor *supervisor, struct error **err)
{
    int64_t now_ms = time_monotonic_ms();
    if (now_ms < supervisor->renew_at_ms)
        return true;
    supervisor->renew_at_ms = now_ms + RENEWAL_MS;
    if (!lan_is_attached(&supervisor->lan)) {
        error_setf(err, "this machine has lost the address %s", supervisor->lan.own);
        return false;
    }
    return !supervisor->keepalived.is_holder || lan_renew_floating(LIFETIME_SECONDS, err);
}

/* Returns when the process is stopping, or with an error. */
static void run_keepalived(const struct floating_options *options, struct error **err)
{
    struct supervisor supervisor = {.address = options->address};
    if (!lan_find(options->address, &supervisor.lan)) {
        error_setf(err, "this machine is not in the network of %s", options->address);
        return;
    }
    cleanup_json cJSON *addresses =
        floating_address_list(options->address, options->pool, &supervisor.lan);
    cleanup_free char *config = keepalived_config(&supervisor.lan, addresses);
    cleanup_close int listener = vrrp_listen(&supervisor.lan, options->address);
    supervisor.listener = listener; /* keepalived reports why there can be none */
    if (!update_priority(&supervisor, err))
        return;
    bool ok = keepalived_start(&supervisor.keepalived, config, err);
    while (ok && !component_stopping()) {
        bool was_holder = supervisor.keepalived.is_holder;
        ok = keepalived_wait(&supervisor.keepalived, TICK_MS, err);
        if (supervisor.keepalived.is_holder && !was_holder)
            supervisor.renew_at_ms = 0;
        ok = ok && update_priority(&supervisor, err) && renew(&supervisor, err);
    }
    keepalived_stop(&supervisor.keepalived);
}

void *floating_supervise(void *options)
{
    cleanup_free char *logged = NULL;
    while (!component_stopping()) {
        cleanup_error struct error *failure = NULL;
        int64_t began_ms = time_monotonic_ms();
        if (lan_remove_floating(&failure))
            run_keepalived(options, &failure);
        lan_remove_floating(NULL); /* the next round reports a failure */
        if (!failure || component_stopping())
            break;
        if (!logged || !same_text(logged, failure->message) ||
            time_monotonic_ms() - began_ms > GRACE_MS)
            log_error("Cannot take part in holding the floating address; retrying", "err",
                      failure->message);
        free(logged);
        logged = mem_strdup(failure->message);
        time_sleep_ms(RENEWAL_MS);
    }
    return NULL;
}
