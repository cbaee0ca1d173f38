/* A suite is a key exchange and a cipher. Each has the words that select it in a list; see
 * openssl-ciphers(1). As there, a word that is not known selects nothing. */
#include "common/ingress/cipher_list.h"
#include <ctype.h>
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/json/json.h"

#define WORD_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_."

static const struct {
    const char *name, *words;
    gnutls_kx_algorithm_t id;
} exchanges[] = {
    {"ECDHE-ECDSA-", "ECDHE,EECDH,ECDH,kECDHE,kEECDH,ECDSA,aECDSA", GNUTLS_KX_ECDHE_ECDSA},
    {"ECDHE-RSA-", "ECDHE,EECDH,ECDH,kECDHE,kEECDH,aRSA", GNUTLS_KX_ECDHE_RSA},
    {"DHE-RSA-", "DHE,EDH,DH,kDHE,kEDH,aRSA", GNUTLS_KX_DHE_RSA},
    {"", "RSA,kRSA,aRSA", GNUTLS_KX_RSA},
};
static const struct {
    const char *name, *words;
    gnutls_cipher_algorithm_t id;
} ciphers[] = {
    {"AES128-GCM-SHA256", "AES,AES128,AESGCM,TLSv1.2", GNUTLS_CIPHER_AES_128_GCM},
    {"AES256-GCM-SHA384", "AES,AES256,AESGCM,TLSv1.2", GNUTLS_CIPHER_AES_256_GCM},
    {"CHACHA20-POLY1305", "CHACHA20,TLSv1.2", GNUTLS_CIPHER_CHACHA20_POLY1305},
    {"AES128-SHA", "AES,AES128,CBC,SHA,SHA1,SSLv3,TLSv1", GNUTLS_CIPHER_AES_128_CBC},
    {"AES256-SHA", "AES,AES256,CBC,SHA,SHA1,SSLv3,TLSv1", GNUTLS_CIPHER_AES_256_CBC},
};
enum { CIPHERS = ARRAY_LEN(ciphers), SUITES = ARRAY_LEN(exchanges) * CIPHERS };

static char *suite_name(unsigned suite)
{
    return mem_printf("%s%s", exchanges[suite / CIPHERS].name, ciphers[suite % CIPHERS].name);
}

static bool has_suite(const cJSON *suites, unsigned suite)
{
    cleanup_free char *name = suite_name(suite);
    return json_has_str(suites, name);
}

/* A bit for each suite. */
static unsigned suites_of_word(const char *word)
{
    unsigned set = 0;
    for (unsigned i = 0; i < SUITES; i++) {
        cleanup_free char *name = suite_name(i);
        bool exists = !same_text(name, "CHACHA20-POLY1305");
        if (exists && (same_text(word, name) || one_of(word, "ALL,DEFAULT,HIGH") ||
                       one_of(word, exchanges[i / CIPHERS].words) ||
                       one_of(word, ciphers[i % CIPHERS].words)))
            set |= 1U << i;
    }
    return set;
}

/* "A+B" selects the suites that are both. False if the term is malformed. */
static bool read_term(char *term, unsigned *set)
{
    *set = ~0U;
    for (const char *word; (word = strsep(&term, "+"));) {
        if (!isalnum((unsigned char)*word) || word[strspn(word, WORD_CHARACTERS)])
            return false;
        *set &= suites_of_word(word);
    }
    return true;
}

cJSON *cipher_list_read(const char *text)
{
    cleanup_free char *copy = mem_strdup(text);
    unsigned selected = 0, banned = 0, set;
    for (char *term, *rest = copy; (term = strsep(&rest, ":, \t\r\n"));) {
        if (!*term || one_of(term, "@STRENGTH,@SECLEVEL=0,@SECLEVEL=1,@SECLEVEL=2,@SECLEVEL=3"))
            continue;
        char sign = *term;
        if (term != copy && same_text(term, "DEFAULT")) /* OpenSSL knows it only at the start */
            continue;
        if (!read_term(term + (strchr("!-+", sign) != NULL), &set))
            return NULL;
        if (sign == '!')
            banned |= set;
        else if (sign == '-')
            selected &= ~set;
        else if (sign != '+') /* which only changes the order */
            selected |= set;
    }
    selected &= ~banned;
    cJSON *suites = selected ? cJSON_CreateArray() : NULL;
    for (unsigned i = 0; i < SUITES; i++) {
        cleanup_free char *name = suite_name(i);
        if (selected & 1U << i)
            json_append_str(suites, name);
    }
    return suites;
}

void cipher_list_add_priorities(const cJSON *suites, struct buf *priorities)
{
    buf_adds(priorities, ":-KX-ALL:-CIPHER-ALL");
    for (unsigned i = 0; i < SUITES; i++)
        if (has_suite(suites, i))
            buf_printf(priorities, ":+%s:+%s", gnutls_kx_get_name(exchanges[i / CIPHERS].id),
                       gnutls_cipher_get_name(ciphers[i % CIPHERS].id));
}

bool cipher_list_allows(const cJSON *suites, gnutls_session_t session)
{
    for (unsigned i = 0; i < SUITES; i++)
        if (exchanges[i / CIPHERS].id == gnutls_kx_get(session) &&
            ciphers[i % CIPHERS].id == gnutls_cipher_get(session) && has_suite(suites, i))
            return true;
    return gnutls_protocol_get_version(session) == GNUTLS_TLS1_3;
}
