/* The audit log: who did what, as far as a policy wants it known. Nothing here blocks but the start
 * and the stop. https://kubernetes.io/docs/tasks/debug/debug-cluster/audit/ */
#pragma once
#include "apiserver/audit/options.h"
#include "apiserver/request/request.h"

bool audit_start(const struct audit_options *o, struct error **err);
/* Delivers what is buffered. */
void audit_stop(void);
/* In place of that while requests are still running: their later events are lost. */
void audit_flush(void);

enum audit_stage { AUDIT_REQUEST_RECEIVED, AUDIT_RESPONSE_STARTED, AUDIT_RESPONSE_COMPLETE };

/* What is known of one request. NULL when the policy wants nothing of it. To be made after
 * authentication, whatever came of that, and before impersonation. */
struct audit_record *audit_record_new(struct api_request *req);
/* Notes the request's body, which is JSON or YAML by now. */
void audit_note_request(struct audit_record *r, const struct api_request *req);
/* Must the answer's body be given to audit_note_response even if it is long? r may be NULL. */
bool audit_wants_response(const struct audit_record *r);
void audit_note_response(struct audit_record *r, const char *json, size_t len);
/* Notes the status code, the annotations, and who was impersonated. */
void audit_note_outcome(struct audit_record *r, const struct api_request *req);

/* Called when the blocking backends are done with an event: at once, or on a backend's thread.
 * accepted is false when a blocking-strict one has failed. Must not block. */
typedef void audit_done_fn(void *userdata, bool accepted);
/* Sends the event of a stage, unless the policy omits it. done may be NULL. */
void audit_emit(struct audit_record *r, enum audit_stage stage, audit_done_fn *done,
                void *userdata);
/* Sends the request's last event and frees the record. */
void audit_finish(struct audit_record *r, audit_done_fn *done, void *userdata);
