/* What `skiff test` needs to report and shrink faults. All apiservers of a run append to one file,
 * a JSON object in each line:
 *   {"client": PROGRAM, "user": USER}   the first request of this client
 *   {"matched": N}                      the first match of the rule with this number
 *   {"id": ID, "rule": N, "line": TEXT, "repeat": RULE, "at": MS, "write": BOOL}
 *                                       a fault: its line in the log, the rule that repeats it,
 *                                       and whether it made a write fail. If the write changes
 *                                       something, "changes" and "nth" select it in another way
 *   {"repeated": ID, "at": MS}          the client has sent another write for that object
 * Not thread-safe. The functions do nothing unless a journal is open. */
#pragma once
#include "common/testing/fault_rules.h"

bool journal_open(const char *path, struct error **err);
/* Call it after each choice of a fault. */
void journal_note_request(const struct fault_rules *rules, const struct fault_subject *subject);
void journal_note_fault(const struct fault *fault, const struct fault_subject *subject,
                        const char *line);
