#include "common/linux/floating_label.h"
#include <linux/rtnetlink.h>
#include <stdio.h>
#include <string.h>

#define SUFFIX ":skiff"

const char *floating_label_of(const char *interface, char out[FLOATING_LABEL_SIZE])
{
    snprintf(out, FLOATING_LABEL_SIZE, "%.9s" SUFFIX, interface);
    return out;
}

bool floating_label_matches(const char *label)
{
    const char *colon = strchr(label, ':');
    /* A machine without a network has its own address on lo. */
    return colon && strcmp(colon, SUFFIX) == 0 && strcmp(label, "lo" SUFFIX) != 0;
}

bool floating_label_is_renewal(const struct nlmsghdr *event)
{
    const struct ifaddrmsg *address = NLMSG_DATA(event);
    /* keepalived adds the address without a lifetime. */
    if (event->nlmsg_type != RTM_NEWADDR || (address->ifa_flags & IFA_F_PERMANENT))
        return false;
    int left = (int)IFA_PAYLOAD(event);
    for (const struct rtattr *attribute = IFA_RTA(address); RTA_OK(attribute, left);
         attribute = RTA_NEXT(attribute, left))
        if (attribute->rta_type == IFA_LABEL)
            return floating_label_matches(RTA_DATA(attribute));
    return false;
}
