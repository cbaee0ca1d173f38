#include "common/testing/variables.h"
#include <stdlib.h>
#include "common/base/log.h"
#include "common/base/text.h"
#include "common/confine/confine.h"
#include "common/program/fingerprint.h"

enum test_plane test_plane(void)
{
    const char *starter = getenv(VARIABLE_STARTED_BY);
    if (!starter || getenv(FINGERPRINT_VARIABLE) || getenv(CONFINE_VARIABLE))
        return TEST_PLANE_NONE;
    return same_text(starter, "envtest") ? TEST_PLANE_ENVTEST : TEST_PLANE_SKIFF_TEST;
}

const char *test_variable(const char *name)
{
    const char *value = getenv(name);
    if (!value || !*value)
        return NULL;
    if (test_plane())
        return value;
    log_warn("Ignoring a variable that is only for envtest and `skiff test`", "variable", name);
    return NULL;
}

bool test_switch_parse(const char *name, const char *value, bool *is_on, struct error **err)
{
    *is_on = value && one_of(value, "true,1");
    if (*is_on || !value || !*value || one_of(value, "false,0"))
        return true;
    error_setf(err, "%s must be true or false, not \"%s\"", name, value);
    return false;
}
