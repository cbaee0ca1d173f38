/* Messages from clients and from other servers, for a zone with every kind of Service. */
#include <assert.h>
#include "addons/dns/cache.h"
#include "addons/dns/response.h"
#include "tests/fuzz/dns_zone.h"

/* Another implementation must be able to read the response, which repeats the ID and question. */
static void check_response(const uint8_t *query, const struct dns_query *q, const uint8_t *response,
                           size_t size)
{
    ldns_pkt *packet = NULL;
    if (ldns_wire2pkt(&packet, response, size) != LDNS_STATUS_OK)
        abort();
    assert(ldns_pkt_qr(packet) && ldns_pkt_id(packet) == dns_get16(query));
    assert(dns_name_length(q->name) == q->name_len);
    const ldns_rr *question = ldns_rr_list_rr(ldns_pkt_question(packet), 0);
    assert(ldns_rr_get_type(question) == q->type);
    assert(!memcmp(ldns_rdf_data(ldns_rr_owner(question)), q->asked_name, q->name_len));
    ldns_pkt_free(packet);
}

/* Another implementation must read the same name from its text. */
static void check_presentation(const struct dns_query *q)
{
    char text[DNS_TEXT_MAX];
    dns_name_to_presentation(text, q->name);
    ldns_rdf *name = ldns_dname_new_frm_str(text);
    assert(name && ldns_rdf_size(name) == q->name_len);
    assert(!memcmp(ldns_rdf_data(name), q->name, q->name_len));
    ldns_rdf_deep_free(name);
}

static void read_query(const uint8_t *data, size_t size)
{
    struct answer_config config = *sample_zone();
    struct dns_query q;
    int rcode;
    enum dns_parsed parsed = dns_query_parse(&q, data, size, &rcode);
    if (parsed == DNS_REFUSE)
        dns_write_refusal((uint8_t[512]){0}, data, rcode);
    if (parsed != DNS_PARSED)
        return;
    static struct corefile *by_pods[3];
    config.pods = q.id % 3;
    if (!by_pods[config.pods])
        by_pods[config.pods] = corefile_default(&config);
    config.corefile = by_pods[config.pods];
    config.forwards = q.id % 2;
    struct dns_writer w;
    struct lookup lookup;
    char text[DNS_NAME_MAX + 1];
    size_t limit = dns_answer_limit(&q, q.id & 4);
    cleanup_free uint8_t *out = mem_realloc(NULL, limit);
    dns_name_to_text(text, q.name);
    check_presentation(&q);
    dns_writer_start(&w, &q, out, limit);
    resolve_query(&config, &q, &w, &lookup);
    check_response(data, &q, out, dns_writer_finish(&w, lookup.rcode, true));
}

/* As the answer to the question that it contains. */
static void read_answer(const uint8_t *data, size_t size)
{
    static struct cache *cache;
    static int64_t now_ms;
    if (!cache)
        cache = cache_new();
    now_ms += 10;
    cleanup_free uint8_t *question = mem_dup(data, size);
    question[2] &= 0x07;
    memset(question + 6, 0, 6); /* no records */
    struct dns_query q;
    int rcode;
    if (dns_query_parse(&q, question, size, &rcode) != DNS_PARSED)
        return;
    q.edns = q.id % 2;
    const struct cache_limits limits = {.success = {100, 200}, .denial = {10, 20}};
    struct response response = response_read(&q, q.id, q.id & 2, data, size);
    struct cached *c = response.packet ? cached_new(&q, response.packet, &limits, now_ms) : NULL;
    ldns_pkt_free(response.packet);
    if (!c)
        return;
    struct dns_writer w;
    size_t limit = dns_answer_limit(&q, false);
    cleanup_free uint8_t *out = mem_realloc(NULL, limit);
    if (cached_write(c, &q, out, limit, now_ms + 4000) > limit)
        abort();
    dns_writer_start(&w, &q, out, limit);
    cached_append(c, &w, DNS_QUESTION_NAME, now_ms + 4000);
    dns_writer_finish(&w, cached_rcode(c), true);
    cache_get(cache, &q, now_ms);
    cache_put(cache, c, now_ms);
    cached_unref(c);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    read_query(data, size);
    if (size >= DNS_HEADER_SIZE)
        read_answer(data, size);
    return 0;
}
