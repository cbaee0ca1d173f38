#include "common/linux/kernel_options.h"
#include <linux/netfilter.h>
#include "common/base/buf.h"
#include "common/linux/kernel_probe.h"

#define BY_OTHER_CHECK .probe = {.kind = PROBE_NONE}
#define BY_FILE(path)  .probe = {.kind = PROBE_FILE, .name = (path)}
#define BY_LINK(type)  .probe = {.kind = PROBE_LINK, .name = (type)}
#define BY_CONNTRACK   .probe = {.kind = PROBE_CONNTRACK}
#define BY_NFTABLES    .probe = {.kind = PROBE_NFTABLES, .family = NFPROTO_IPV4}
#define BY_RULE(family, chain, expression)                                                         \
    .probe = {PROBE_RULE, (expression), (chain), NFPROTO_##family}
#define BY_CHAIN(family, chain)           BY_RULE(family, chain, NULL)
#define BY_EXPRESSION(family, expression) BY_RULE(family, NULL, expression)

#define REQUIRED           .need = KERNEL_REQUIRED
#define LIMITS             .need = KERNEL_LIMITS
#define OPTIONAL           .need = KERNEL_OPTIONAL
#define INSTEAD_OF(option) REQUIRED, .replaces = &options[KERNEL_##option]

static const struct option_entry {
    const char *name, *module, *consequence;
    const struct option_entry *replaces;
    struct kernel_probe probe;
    enum kernel_use use;
    enum kernel_need need;
} options[KERNEL_OPTION_COUNT] = {
#define OPTION(name, module, purpose, how, need, consequence)                                      \
    {#name, module, consequence, .use = KERNEL_FOR_##purpose, how, need},
#include "common/linux/kernel_options.def"
#undef OPTION
};

/* Probes the replacements of these options, or with an empty set, the options that replace none. */
static kernel_option_set probe_options(unsigned uses, kernel_option_set replaced)
{
    struct kernel_probe probes[KERNEL_OPTION_COUNT] = {0};
    for (int i = 0; i < KERNEL_OPTION_COUNT; i++) {
        const struct option_entry *other = options[i].replaces;
        bool is_due = other ? (replaced & KERNEL_BIT(other - options)) != 0 : !replaced;
        if ((options[i].use & uses) && is_due)
            probes[i] = options[i].probe;
    }
    return kernel_probe_all(probes, KERNEL_OPTION_COUNT);
}

kernel_option_set kernel_options_missing(unsigned uses)
{
    kernel_option_set missing = probe_options(uses, 0);
    return missing ? missing | probe_options(uses, missing) : 0;
}

static void print_option(struct buf *out, const struct option_entry *option)
{
    buf_printf(out, "CONFIG_%s", option->name);
    if (option->probe.kind == PROBE_NFTABLES)
        buf_adds(out, " of Linux 5.7 or later");
    if (*option->module)
        buf_printf(out, " (%s)", option->module);
}

char *kernel_options_describe(kernel_option_set missing, enum kernel_need need)
{
    struct buf text = {0};
    for (int i = 0; i < KERNEL_OPTION_COUNT; i++) {
        if (!(missing & KERNEL_BIT(i)) || options[i].need != need)
            continue;
        buf_printf(&text, "%s%s, because the kernel lacks ", text.len ? " " : "",
                   options[i].consequence);
        if (options[i].replaces) {
            buf_adds(&text, "both ");
            print_option(&text, options[i].replaces);
            buf_adds(&text, " and ");
        }
        print_option(&text, &options[i]);
        buf_addc(&text, '.');
    }
    return text.len ? buf_take(&text) : NULL;
}
