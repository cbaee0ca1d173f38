/* A Corefile, and queries for the names in it. What follows a line "---" is the file "data". */
#include <assert.h>
#include "tests/fuzz/dns_zone.h"

enum { QUERIES_MAX = 40 };

/* Another implementation must be able to read the response, unless it holds data that the user has
 * written as plain bytes. */
static void ask(const struct answer_config *config, const char *word, bool has_plain_bytes)
{
    static const uint16_t types[] = {LDNS_RR_TYPE_A, LDNS_RR_TYPE_PTR, LDNS_RR_TYPE_ANY};
    struct dns_query query = {.class = LDNS_RR_CLASS_IN};
    query.name_len = (uint8_t)dns_name_from_text(query.name, word);
    memcpy(query.asked_name, query.name, query.name_len);
    for (size_t i = 0; query.name_len && i < ARRAY_LEN(types); i++) {
        uint8_t response[DNS_UDP_SIZE];
        struct dns_writer writer;
        struct lookup lookup;
        query.type = types[i];
        dns_writer_start(&writer, &query, response, sizeof response);
        enum lookup_step step = resolve_query(config, &query, &writer, &lookup);
        assert(step == LOOKUP_DONE || (step == LOOKUP_FORWARD && lookup.route.index < ROUTES_MAX));
        assert(dns_name_length(lookup.name) == lookup.name_len);
        size_t size = dns_writer_finish(&writer, lookup.rcode, true);
        corefile_logs(config->corefile, &query, response);
        ldns_pkt *packet = NULL;
        assert(has_plain_bytes || ldns_wire2pkt(&packet, response, size) == LDNS_STATUS_OK);
        ldns_pkt_free(packet);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cleanup_free char *text = json_text_of_bytes(data, size);
    const char *divider = strstr(text, "\n---\n");
    cleanup_free char *first = mem_strndup(text, divider ? (size_t)(divider - text) : strlen(text));
    cleanup_json cJSON *keys = cJSON_CreateObject(), *warnings = cJSON_CreateArray();
    json_set_str(keys, "Corefile", first);
    json_set_str(keys, "data", divider ? divider + strlen("\n---\n") : NULL);
    /* Below this root there is no file of the machine. */
    cleanup_corefile_files struct corefile_files files = {
        .path = "/etc/coredns/Corefile", .keys = keys, .root = "/dev/null"};
    struct answer_config config = *sample_zone();
    config.flags_win = (struct given_flags){.domain = true};
    cleanup_error struct error *err = NULL;
    config.corefile = corefile_load(&config, &files, warnings, &err);
    assert(!config.corefile != !err && !corefile_files_changed(&files));
    if (!config.corefile)
        return 0;
    bool has_plain_bytes = strstr(text, "\\#") != NULL;
    ask(&config, "out.d.svc.cluster.local", has_plain_bytes);
    char *rest = NULL, *word = strtok_r(text, " \n:", &rest);
    for (int i = 0; word && i < QUERIES_MAX; i++, word = strtok_r(NULL, " \n:", &rest))
        ask(&config, word, has_plain_bytes);
    corefile_unref(config.corefile);
    return 0;
}
