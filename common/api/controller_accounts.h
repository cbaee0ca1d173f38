/* The ServiceAccounts in kube-system that the controller-manager's controllers act as. */
#pragma once
#include <stdbool.h>

#define CONTROLLER_MANAGER_USER "system:kube-controller-manager"

/* The name of the account of a controller, which is named as in --controllers. NULL if it has none.
 */
const char *controller_account_name(const char *controller);
/* Whether the user is the controller-manager, or one of those accounts. */
bool user_is_controller(const char *user);
