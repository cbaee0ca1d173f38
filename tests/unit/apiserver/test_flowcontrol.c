/* Fair queuing and borrowing, by a clock that the test moves. */
#include <string.h>
#include "apiserver/flowcontrol/defaults.h"
#include "apiserver/flowcontrol/flowcontrol_internal.h"
#include "common/json/json.h"
#include "common/base/mem.h"
#include "tests/unit/apiserver/kinds.h"
#include "tests/unit/suite.h"

static void init_set(struct queue_set *s, int limit, int queues, int hand_size, int queue_length)
{
    queue_set_init(s, 0);
    s->limit = limit;
    s->queue_count = queues;
    s->hand_size = hand_size;
    s->queue_length = queue_length;
}

static enum queue_verdict add_entry(struct queue_set *s, struct queue_entry *e, uint64_t flow,
                                    int seats)
{
    *e = (struct queue_entry){.flow = flow, .seats = seats};
    return queue_set_add(s, e, s->now_us);
}

START_TEST(a_hand_has_distinct_queues)
{
    for (uint64_t flow = 0; flow < 500; flow++) {
        struct queue_set s;
        struct queue_entry entries[5];
        init_set(&s, 0, 6, 4, 1);
        for (int i = 0; i < 5; i++)
            ck_assert_int_eq(add_entry(&s, &entries[i], flow, 1), i < 4 ? QUEUE_WAITS : QUEUE_FULL);
        ck_assert_int_eq(s.active_queues, 4);
        queue_set_clear(&s);
    }
}
END_TEST

/* Flow 0 has thirty requests of 50 ms under way at all times, flow 1 three of 5 ms. */
START_TEST(flows_get_equal_time)
{
    struct queue_set s;
    struct queue_entry entries[33], *running = entries;
    int64_t used[2] = {0};
    init_set(&s, 1, 8, 1, 50);
    for (size_t i = 0; i < ARRAY_LEN(entries); i++)
        add_entry(&s, &entries[i], i >= 30, 1);
    for (int i = 0; i < 2000; i++, running = queue_set_dispatch(&s, s.now_us)) {
        int64_t lasts = running->flow ? 5000 : 50000;
        used[running->flow] += lasts;
        queue_set_remove(&s, running, s.now_us + lasts);
        add_entry(&s, running, running->flow, 1);
    }
    ck_assert_double_eq_tol((double)used[0] / (double)used[1], 1, 0.1);
    queue_set_clear(&s);
}
END_TEST

START_TEST(a_wide_request_executes_alone)
{
    struct queue_set s;
    struct queue_entry first, wide, gone, last;
    init_set(&s, 2, 1, 1, 5);
    ck_assert_int_eq(add_entry(&s, &first, 0, 1), QUEUE_EXECUTES);
    ck_assert_int_eq(add_entry(&s, &wide, 0, 5), QUEUE_WAITS);
    ck_assert_int_eq(add_entry(&s, &gone, 0, 1), QUEUE_WAITS);
    queue_set_remove(&s, &gone, 1);
    ck_assert_int_eq(add_entry(&s, &last, 0, 1), QUEUE_WAITS);
    ck_assert_ptr_null(queue_set_dispatch(&s, 1));
    s.queue_count = 0; /* queues that are no longer configured drain */
    queue_set_remove(&s, &first, 2);
    ck_assert_ptr_eq(queue_set_dispatch(&s, 2), &wide);
    ck_assert_ptr_null(queue_set_dispatch(&s, 2));
    queue_set_remove(&s, &wide, 3);
    ck_assert_ptr_eq(queue_set_dispatch(&s, 3), &last);
    queue_set_remove(&s, &last, 4);
    ck_assert_int_eq(s.active_queues + s.waiting_seats + s.executing_seats, 0);
    ck_assert_int_eq(queue_set_end_period(&s, 4).peak, 7);
    queue_set_clear(&s);
}
END_TEST

static struct priority_level *find_level(const char *name)
{
    struct priority_level *l = flow_state.levels;
    while (l && strcmp(l->name, name) != 0)
        l = l->next;
    return l;
}

static void set_demand(const char *level, int seats)
{
    find_level(level)->demand.peak = seats;
    find_level(level)->smoothed_demand = seats;
    flow_share_seats(flow_state.levels);
}

START_TEST(seats_are_lent_and_reclaimed)
{
    cleanup_json cJSON *levels = flow_default_levels(), *schemas = flow_default_schemas();
    flow_state.seats = 600;
    flowcontrol_configure(levels, schemas);
    ck_assert_int_eq(find_level("global-default")->nominal, 49);
    set_demand("global-default", 5000);
    ck_assert_int_eq(find_level("global-default")->set.limit, 368); /* all that can be lent */
    ck_assert_int_eq(find_level("leader-election")->set.limit, 25);
    ck_assert_int_eq(find_level("node-high")->set.limit, 73);
    set_demand("node-high", 98);
    ck_assert_int_eq(find_level("node-high")->set.limit, 98);
    json_set_int(flow_find_object(levels, "global-default"), "spec.limited.borrowingLimitPercent",
                 100);
    flowcontrol_configure(levels, schemas);
    ck_assert_int_eq(find_level("global-default")->set.limit, 98);
    set_demand("exempt", 1000);
    ck_assert_int_eq(find_level("global-default")->set.limit, 24);
}
END_TEST

START_TEST(mandatory_objects_need_not_be_stored)
{
    cleanup_json cJSON *none = cJSON_CreateArray(), *schemas = flow_default_schemas();
    json_set_str(flow_find_object(schemas, "catch-all"), "spec.priorityLevelConfiguration.name",
                 "x");
    flowcontrol_configure(none, schemas);
    char *groups[] = {"system:masters", NULL};
    struct api_request req = {.user = {.name = "jane", .groups = groups},
                              .info = {.verb = "get", .path = "/"}};
    ck_assert_str_eq(flow_classify(&flow_state, &req)->level->name, "exempt");
    groups[0] = "system:nodes";
    ck_assert_str_eq(flow_classify(&flow_state, &req)->level->name, "catch-all");
}
END_TEST

START_TEST(retry_after_follows_the_rejections)
{
    struct retry_after r = {0};
    int64_t now = 100;
    for (; now < 110; now++)
        ck_assert_int_eq(retry_after_rejection(&r, now), 1);
    int seconds = 1;
    for (; now < 200; now++) {
        for (int i = 0; i < 4; i++) {
            int next = retry_after_rejection(&r, now);
            ck_assert(next == seconds || next == 2 * seconds);
            seconds = next;
        }
    }
    ck_assert_int_eq(seconds, 32);
    while (seconds > 1)
        ck_assert_int_eq(retry_after_rejection(&r, now += 60), --seconds);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("flowcontrol");
    TCase *t = tcase_create("flowcontrol");
    tcase_set_timeout(t, 60);
    tcase_add_test(t, a_hand_has_distinct_queues);
    tcase_add_test(t, flows_get_equal_time);
    tcase_add_test(t, a_wide_request_executes_alone);
    tcase_add_test(t, seats_are_lent_and_reclaimed);
    tcase_add_test(t, mandatory_objects_need_not_be_stored);
    tcase_add_test(t, retry_after_follows_the_rejections);
    suite_add_tcase(s, t);
    return suite_run(s);
}
