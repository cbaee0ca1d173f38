/* A write as webhooks and policies see it: in the version of the resource that their rules name,
 * `shown`. */
#pragma once
#include "apiserver/admission/admission.h"

/* The type of the object as `shown` shows it. */
const struct schema_type *view_type(const struct admission_request *a,
                                    const struct resource *shown);
/* a->object or a->old as `shown` shows it, a new document; NULL for NULL, and with an error. */
cJSON *view_object(const struct admission_request *a, const struct resource *shown,
                   const cJSON *object, struct error **err);
bool view_is_same_kind(const cJSON *x, const cJSON *y);
/* Makes a changed, decoded view the object of the write, with its defaults. The view is of no use
 * afterwards, and still the caller's. Sets *changed if the object is another than before. */
bool view_write_back(struct admission_request *a, const struct resource *shown, cJSON *object,
                     bool *changed, struct error **err);
/* As in Kubernetes, a request about a namespace is in that namespace. */
const char *view_namespace(const struct admission_request *a);
/* The members of an AdmissionRequest that follow its uid, each with a comma before it. */
void view_print_request(struct admission_request *a, const struct resource *shown,
                        const cJSON *object, const cJSON *old, struct buf *b);
