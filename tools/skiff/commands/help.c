#include "tools/skiff/commands/help.h"
#include <string.h>
#include "common/base/mem.h"

#define PURPOSE "install and operate Skiff, a small Kubernetes"

enum { LINE_WIDTH = 80 };

static const char first_commands[] =
    "skiff: " PURPOSE ".\n\n"
    "Try Kubernetes on this computer:\n"
    "  skiff up           Start the sandbox, a cluster of five simulated hosts\n"
    "  skiff status       Show what works and what is wrong\n"
    "  skiff kubectl      Run kubectl as the administrator\n"
    "  kubectl flow       Explain why an application is not ready (--web: live)\n"
    "  skiff down         Remove the sandbox and its data\n\n"
    "Run your tests:\n"
    "  skiff test         Run a command against a temporary control plane\n\n"
    "Install a cluster on your machines:\n"
    "  skiff init         Start a new cluster on this machine\n"
    "  skiff join         Add this machine to a cluster\n\n"
    "All commands:";

void help_print_overview(const struct command_group *groups, FILE *out)
{
    fputs(first_commands, out);
    for (; groups->title; groups++) {
        int column = fprintf(out, "\n  %-18s", groups->title);
        for (const struct command *const *command = groups->commands; *command; command++) {
            if (column + (int)strlen((*command)->name) >= LINE_WIDTH)
                column = fprintf(out, "\n  %-18s", "");
            column += fprintf(out, " %s%s", (*command)->name, command[1] ? "," : "");
        }
    }
    fputs("\n\n`skiff help all` says what each command does.\n"
          "`skiff COMMAND --help` shows a command's options and examples.\n",
          out);
}

void help_print_summaries(const struct command_group *groups)
{
    puts("Usage: skiff COMMAND [ARGUMENT...]");
    for (; groups->title; groups++) {
        printf("\n%s:\n", groups->title);
        for (const struct command *const *command = groups->commands; *command; command++)
            printf("  skiff %-13s %s\n", (*command)->name, (*command)->summary);
    }
}

static char *option_synopsis(const struct command_option *option)
{
    return mem_printf("--%s%s%s", option->name, option->value ? " " : "",
                      option->value ? option->value : "");
}

void help_print_command(const struct command *command)
{
    printf("%s.\n\nUsage: skiff %s %s\n", command->summary, command->name, command->usage);
    if (command->description)
        printf("\n%s\n", command->description);
    if (command->options)
        puts("\nOptions:");
    for (const struct command_option *option = command->options; option && option->name; option++) {
        cleanup_free char *synopsis = option_synopsis(option);
        printf("  %-36s %s\n", synopsis, option->help);
    }
    if (command->examples)
        puts("\nExamples:");
    for (const char *line = command->examples; line && *line;) {
        int length = (int)strcspn(line, "\n");
        printf("  %.*s\n", length, line);
        line += length + (line[length] != '\0');
    }
}

/* Prints text for groff_man(7), where `code` becomes bold. */
static void print_roff(const char *text)
{
    bool is_bold = false;
    fputs("\\&", stdout);
    for (; *text; text++) {
        if (*text == '`')
            fputs((is_bold = !is_bold) ? "\\fB" : "\\fR", stdout);
        else if (*text == '-')
            fputs("\\-", stdout);
        else if (*text == '\n')
            fputs(text[1] == '\n' ? "\n.sp" : "\n\\&", stdout);
        else
            putchar(*text);
    }
    putchar('\n');
}

static void print_man_command(const struct command *command)
{
    cleanup_free char *title = mem_printf("skiff %s %s", command->name, command->usage);
    cleanup_free char *summary = mem_printf("%s.", command->summary);
    puts(".SS");
    print_roff(title);
    print_roff(summary);
    if (command->description)
        print_roff(command->description);
    for (const struct command_option *option = command->options; option && option->name; option++) {
        cleanup_free char *synopsis = option_synopsis(option);
        puts(".TP");
        print_roff(synopsis);
        print_roff(option->help);
    }
    if (command->examples) {
        puts(".PP\n.RS\n.nf");
        print_roff(command->examples);
        puts(".fi\n.RE");
    }
}

void help_print_man_page(const struct command_group *groups)
{
    puts(".TH SKIFF 8\n.SH NAME\nskiff \\- " PURPOSE "\n"
         ".SH SYNOPSIS\n.B skiff\n.I COMMAND\n.RI [ ARGUMENT ...]");
    for (; groups->title; groups++) {
        printf(".SH \"%s\"\n", groups->title);
        for (const struct command *const *command = groups->commands; *command; command++)
            print_man_command(*command);
    }
    puts(".SH FILES\n"
         ".TP\n/etc/kubernetes/skiff.yaml\nThis machine's settings.\n"
         ".TP\n/etc/kubernetes/addons/\nManifests that a control plane keeps applied.\n"
         ".TP\n/var/lib/skiff/\nImages, volumes and backups.\n"
         ".TP\n/var/lib/etcd\\-lite/\nThe store.\n"
         ".SH \"SEE ALSO\"\nThe manual in /usr/share/doc/skiff.");
}
