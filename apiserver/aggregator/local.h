/* The APIServices of what this server serves itself: built-in group versions, and those of
 * CustomResourceDefinitions. */
#pragma once
#include "apiserver/storage/storage.h"

enum { CUSTOM_GROUP_PRIORITY = 1000, CUSTOM_VERSION_PRIORITY = 100, BUILTIN_VERSION_PRIORITY = 15 };
/* Of a built-in group. Discovery lists the highest first. */
int local_group_priority(const char *group);
/* Makes those that are missing, and removes those whose definitions are gone. */
bool local_apiservices_sync(struct storage *storage, struct error **err);
/* Says that a local APIService, which a user has made, is available. */
void local_apiservice_report(struct storage *storage, const cJSON *apiservice);
