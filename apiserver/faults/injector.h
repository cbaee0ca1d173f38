/* The faults of a control plane for tests: their rules, their log, and the simulated restarts.
 * server/faulty_request.c and server/faulty_watch.c carry them out. Thread-safe. */
#pragma once
#include "apiserver/request/request.h"
#include "common/testing/fault_rules.h"

/* Constant after the start. The other functions need it to be true. */
extern bool faults_are_on;
/* Reads the variables. */
bool faults_configure(struct error **err);
int64_t faults_seed(void);

/* Describes a request, as far as its headers do. The array `strings` gets the copies that the
 * subject points to. */
void faults_describe(const struct api_request *req, cJSON *strings, struct fault_subject *subject);
bool faults_object_is_owned(const struct stored *object);
struct fault faults_choose(const struct fault_subject *subject);
void faults_log(const struct fault *fault, const struct fault_subject *subject);

struct restart {
    int number;        /* from 1; 0 for none */
    int64_t until_ms;  /* monotonic */
    uint64_t revision; /* a restarted server has no events before it */
};
void faults_begin_restart(int64_t duration_ms, uint64_t revision);
/* The last one, if it affects this request. */
struct restart faults_last_restart(const struct fault_subject *subject);
