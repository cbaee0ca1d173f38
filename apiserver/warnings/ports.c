/* Warnings about a pod's ports. Each is compared with the first one that has its number or name. */
#include "apiserver/warnings/rule.h"
#include "common/base/strmap.h"

struct placed_port {
    const cJSON *port;
    const char *list;
    int container, index;
};

static char *port_path(const struct placed_port *port, const struct field_path *spec)
{
    const struct field_path *container = PATH_INDEX(PATH_CHILD(spec, port->list), port->container);
    return field_path_text(PATH_INDEX(PATH_CHILD(container, "ports"), port->index));
}

/* The earlier port with this key, or NULL. */
static const struct placed_port *remember(struct strmap *seen, const char *key,
                                          const struct placed_port *port)
{
    struct strmap_entry *entry = strmap_at(seen, key);
    if (entry->value)
        return entry->value;
    entry->value = memcpy(mem_alloc(sizeof *port), port, sizeof *port);
    return NULL;
}

static const char *conflict_between(const cJSON *a, const cJSON *b)
{
    int64_t port_a = json_int(a, "hostPort", 0), port_b = json_int(b, "hostPort", 0);
    if (port_a == port_b && same_text(text_of(a, "hostIP"), text_of(b, "hostIP")))
        return "duplicate";
    if (!port_a || !port_b)
        return "overlapping";
    return port_a == port_b && !json_get(a, "hostIP") != !json_get(b, "hostIP")
               ? "dangerously ambiguous"
               : NULL;
}

static void warn_of_port(const struct warner *w, struct strmap *seen, const struct placed_port *own,
                         const struct field_path *spec)
{
    const char *name = text_of(own->port, "name"), *protocol = text_of(own->port, "protocol");
    long long number = json_int(own->port, "containerPort", 0);
    cleanup_free char *key = mem_printf("%s/%lld", protocol, number), *at = port_path(own, spec);
    if (json_get(own->port, "hostIP") && !json_get(own->port, "hostPort"))
        warn_at(
            w, NULL,
            "%s: hostIP set without hostPort: {Name:%s HostPort:0 ContainerPort:%lld Protocol:%s HostIP:%s}",
            at, name, number, protocol, text_of(own->port, "hostIP"));
    const struct placed_port *first = remember(seen, key, own);
    const char *conflict = first ? conflict_between(own->port, first->port) : NULL;
    if (conflict) {
        cleanup_free char *other = port_path(first, spec);
        warn_at(w, NULL, "%s: %s port definition with %s", at, conflict, other);
    }
    first = *name ? remember(seen, name, own) : NULL;
    if (first) {
        cleanup_free char *other = port_path(first, spec);
        warn_at(
            w, NULL,
            "%s: duplicate port name \"%s\" with %s, services and probes that select ports by name will use %s",
            at, name, other, other);
    }
}

void warn_of_ports(const struct warner *w, const cJSON *spec, const struct field_path *path)
{
    static const char *const lists[] = {"initContainers", "containers"};
    struct strmap seen = {0};
    for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
        int position = 0;
        EACH (container, json_get(spec, lists[i])) {
            int index = 0;
            EACH (port, json_get(container, "ports"))
                warn_of_port(w, &seen, &(struct placed_port){port, lists[i], position, index++},
                             path);
            position++;
        }
    }
    strmap_clear(&seen, free);
}
