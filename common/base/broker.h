/* Access to the files and sockets that a component's configuration names.
 *
 * A confined component (common/confine/confine.h) may lack the permission to open them, and then
 * asks its broker. In any other process, these functions make the plain system calls. Unless noted
 * otherwise, they return -1 with errno on failure. All are thread-safe. */
#pragma once
#include <stdbool.h>
#include <sys/stat.h>

int broker_open(const char *path); /* for reading */
int broker_stat(const char *path, struct stat *status);
/* The sorted names in a directory, for text_list_free(); NULL with errno. */
char **broker_list(const char *path);
/* Both return a non-blocking Unix stream socket. Only the owner may connect to a listening one. */
int broker_connect(const char *path);
int broker_listen(const char *path);

/* For the audit log and its rotated files. A new file has mode 0600, a new directory 0700. */
int broker_append(const char *path);
int broker_is_regular(const char *path); /* 0 if it is a regular file, and not a link to one */
int broker_rename(const char *from, const char *to);
int broker_unlink(const char *path);

/* --- between a component and its broker --- */

/* A fixed number, so that the store keeps its broker when it executes itself again. */
enum { BROKER_FD = 31 };
enum broker_operation {
    BROKER_OPEN,
    BROKER_CONNECT,
    BROKER_LISTEN,
    BROKER_APPEND,
    BROKER_IS_REGULAR,
    BROKER_RENAME,
    BROKER_UNLINK,
};
/* Comes with a socket for the reply, which is an errno value and perhaps a descriptor. */
struct broker_request {
    int operation;
    char path[1024], new_path[1024];
};
void broker_enable(void); /* before any thread starts */
/* Makes the system calls. Operations after BROKER_APPEND return 0 instead of a descriptor. */
int broker_perform(enum broker_operation operation, const char *path, const char *new_path);
