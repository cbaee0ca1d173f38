/* What a command is, and how its command line is read. */
#pragma once
#include "common/json/json.h"

struct command_option {
    const char *name;  /* without dashes */
    const char *value; /* the value's name in the help, plural for a list; NULL for a switch */
    const char *help;
    const char *setting; /* the setting that it stands for, or NULL */
};

struct invocation {
    cJSON *arguments; /* an array of the words that are not options */
    cJSON *options;   /* a map from name to value; a switch has "true" */
    cJSON *settings;  /* what the options with a setting say */
    char **argv;      /* the command's name and all that follows, as typed */
};

enum command_traits {
    COMMAND_FOR_ANYONE = 1,  /* works without root */
    COMMAND_LOCKS = 2,       /* changes the machine, so only one runs at a time */
    COMMAND_PASSES_ARGS = 4, /* hands its command line to another program unread */
    COMMAND_READS_STDIN = 8, /* takes "-" as an argument */
};

struct command {
    const char *name;
    const char *usage;   /* what follows the name */
    const char *summary; /* one line */
    const char *description, *examples;
    const struct command_option *options; /* ended by a NULL name; may be NULL */
    const char *subcommands;              /* the first argument's choices, space-separated */
    int arguments_min, arguments_max;     /* -1: any number */
    unsigned traits;
    bool (*run)(const struct invocation *invocation, struct error **err);
};

/* clang-format off */
#define OPTION_DRY_RUN {"dry-run", NULL, "Show what would be done, and change nothing", NULL}
#define OPTION_YES     {"yes", NULL, "Do not ask for confirmation", NULL}
#define OPTION_TIMEOUT {"timeout", "DURATION", "How long to wait for a step (default 4m)", NULL}
#define OPTIONS_OF_NEW_MACHINE                                                                     \
    {"config", "FILE", "Read the settings from this file; see `skiff settings`", NULL},            \
    {"node-name", "NAME", "The node's name (default: the host name)", "nodeRegistration.name"},    \
    {"address", "IP", "The address at which other machines reach this one",                        \
     "localAPIEndpoint.advertiseAddress"},                                                         \
    {"public-address", "IP", "An address that a cloud or a router forwards to this machine",       \
     "localAPIEndpoint.publicAddress"},                                                            \
    {"failover", "TIMING", "fast, or kubernetes to react to a dead machine as late as that",       \
     "failover"},                                                                                  \
    {"ignore-preflight-errors", "NAMES", "Checks that only warn, or all",                          \
     "nodeRegistration.ignorePreflightErrors"},                                                    \
    OPTION_TIMEOUT, OPTION_DRY_RUN
/* clang-format on */

/* Reads "--name=value", "--name value", switches and arguments in any order. "--help" is always
 * accepted. All words after "--" are arguments. Clear the invocation in any case. */
bool invocation_parse(const struct command *command, char **argv, struct invocation *invocation,
                      struct error **err);
/* Fails if the command has subcommands, and the first argument is another word. */
bool invocation_check_subcommand(const struct command *command, const struct invocation *invocation,
                                 struct error **err);
void invocation_clear(struct invocation *invocation);
bool invocation_has(const struct invocation *invocation, const char *option);
/* These return NULL for what was not given. */
const char *invocation_option(const struct invocation *invocation, const char *option);
const char *invocation_argument(const struct invocation *invocation, int index);
/* The name of the first given option that is in a list joined by commas, or NULL. */
const char *invocation_find_option(const struct invocation *invocation, const char *names);
/* These leave the result alone if the option was not given. Seconds are rounded up. */
bool invocation_milliseconds(const struct invocation *invocation, const char *option, int64_t *ms,
                             struct error **err);
bool invocation_seconds(const struct invocation *invocation, const char *option, int64_t *seconds,
                        struct error **err);
/* Asks the user, unless --yes or --dry-run was given. */
bool invocation_confirm(const struct invocation *invocation, const char *question,
                        struct error **err);

extern const struct command command_init, command_join, command_token, command_kubeconfig,
    command_status, command_backup, command_restore, command_recover, command_upgrade,
    command_certs, command_leave, command_reset, command_rollback, command_run, command_agent,
    command_kubeadm, command_revoke, command_rotate_key, command_floating_address;
