/* Makes this machine take part in holding the floating address. */
#pragma once

struct floating_options {
    const char *address;
    const char *pool; /* the load balancer's IPv4 range, or NULL */
};
/* The body of a thread, whose argument is a struct floating_options. It returns when the process is
 * stopping and the addresses have been given up. */
void *floating_supervise(void *options);
