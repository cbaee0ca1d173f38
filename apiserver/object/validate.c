#include "apiserver/object/resource.h"
#include "apiserver/object/validate.h"
#include <string.h>
#include "apiserver/structural/custom.h"
#include "apiserver/validation/common.h"
#include "common/json.h"
#include "common/mem.h"
#include "common/text.h"

void validate_object(const struct resource *r, const cJSON *object, const cJSON *old, const char *sub,
                     struct field_errors *errors)
{
    validate_object_meta(r->type, object, old, r->namespaced, errors);
    bool other_form =
        r->as_judged && !(old && json_equal(json_get(object, "spec"), json_get(old, "spec")));
    cleanup_json cJSON *now = other_form ? r->as_judged(object) : NULL;
    cleanup_json cJSON *before = now && old ? r->as_judged(old) : NULL;
    validate_by_schema(r->type, now ? now : object, now ? before : old, errors);
    const struct subresource *entry = resource_subresource(r, sub);
    if (entry && entry->validate)
        entry->validate(object, old, errors);
    else if (schema_is_custom(r->type))
        custom_validate(r->type, object, old, subresource_is_status(entry), errors);
    else if (r->validate && (r->validates_status || !subresource_is_status(entry)))
        r->validate(object, old, entry, errors);
}
