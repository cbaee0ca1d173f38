/* Builds the part of a certificate that comes from its request. GnuTLS cannot put several values
 * into one part of a name, as Go does, so the draft is written in DER (RFC 5280, section 4.1).
 * GnuTLS parses the request, and completes and signs the draft. */
#include "controller-manager/certificates/draft.h"
#include <gnutls/abstract.h>
#include <gnutls/x509-ext.h>
#include <string.h>
#include <sys/param.h>
#include "common/base/mem.h"
#include "common/base/sort.h"

enum {
    DER_OCTET_STRING = 0x04,
    DER_UTF8_STRING = 0x0c,
    DER_PRINTABLE_STRING = 0x13,
    DER_IA5_STRING = 0x16,
    DER_SEQUENCE = 0x30,
    DER_SET = 0x31,
    DER_EXTENSIONS = 0xa3,
};
enum { VALUE_MAX = 4096, VALUES_MAX = 256 }; /* of one attribute */

#define ADD_LITERAL(out, bytes) buf_add(out, bytes, sizeof(bytes) - 1)
/* Placeholders, which signing replaces. */
#define ALGORITHM         "\x30\x0a\x06\x08\x2a\x86\x48\xce\x3d\x04\x03\x02"
#define BASIC_CONSTRAINTS "\x30\x09\x06\x03\x55\x1d\x13\x04\x02\x30\x00"
#define TIME              "\x17\015700101000000Z"

static void add_element(struct buf *out, unsigned char tag, const void *content, size_t length)
{
    int digits = 0;
    for (size_t rest = length; length >= 0x80 && rest; rest >>= 8)
        digits++;
    buf_addc(out, (char)tag);
    buf_addc(out, (char)(digits ? 0x80U | (unsigned)digits : length));
    while (digits--)
        buf_addc(out, (char)(length >> 8 * digits));
    if (length)
        buf_add(out, content, length);
}

/* Makes all of the buffer the content of one element. */
static void wrap(struct buf *b, unsigned char tag)
{
    cleanup_buf struct buf content = *b;
    *b = (struct buf){0};
    add_element(b, tag, content.data, content.len);
}

/* --- the subject --- */

/* In Go's order. Each number ends an OID that begins with 2.5.4. */
static const struct attribute {
    unsigned char number;
    bool is_single; /* only the last value counts, unless it is empty */
} attributes[] = {{6, false},  {8, false},  {7, false}, {9, false}, {17, false},
                  {10, false}, {11, false}, {3, true},  {5, true}};

static bool is_printable(const unsigned char *text, size_t length)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789 '()+,-./:=?";
    for (size_t i = 0; i < length; i++)
        if (!memchr(allowed, text[i], sizeof allowed - 1))
            return false;
    return true;
}

/* `value` is an element in DER. */
static struct buf encode_attribute(unsigned char number, const unsigned char *value, size_t size)
{
    struct buf out = {0};
    ADD_LITERAL(&out, "\x06\x03\x55\x04");
    buf_addc(&out, (char)number);
    size_t at = out.len, header = MIN(size, 2U + (value[1] & 0x80 ? value[1] & 0x7fU : 0));
    buf_add(&out, value, size);
    if (*value == DER_UTF8_STRING || *value == DER_PRINTABLE_STRING || *value == DER_IA5_STRING)
        out.data[at] =
            is_printable(value + header, size - header) ? DER_PRINTABLE_STRING : DER_UTF8_STRING;
    wrap(&out, DER_SEQUENCE);
    return out;
}

static int compare_encodings(const void *left, const void *right)
{
    const struct buf *a = left, *b = right;
    return memcmp(a->data, b->data, MIN(a->len, b->len)); /* each begins with its length */
}

static int add_attribute(struct buf *subject, gnutls_x509_crq_t request, struct attribute which)
{
    cleanup_free char *oid = mem_printf("2.5.4.%d", which.number);
    cleanup_free struct buf *values = mem_alloc(VALUES_MAX * sizeof *values);
    cleanup_free unsigned char *value = mem_alloc(VALUE_MAX);
    unsigned count = 0;
    bool is_empty = false;
    int rc = 0;
    for (size_t size = VALUE_MAX; count < VALUES_MAX; size = VALUE_MAX) {
        rc = gnutls_x509_crq_get_dn_by_oid(request, oid, count, 1, value, &size);
        if (rc < 0)
            break;
        is_empty = size <= 2;
        values[count++] = encode_attribute(which.number, value, size);
    }
    if (!which.is_single)
        array_sort(values, count, sizeof *values, compare_encodings);
    cleanup_buf struct buf set = {0};
    for (unsigned i = 0; i < count; i++) {
        if (!which.is_single || (i + 1 == count && !is_empty))
            buf_add(&set, values[i].data, values[i].len);
        buf_free(&values[i]);
    }
    if (set.len)
        add_element(subject, DER_SET, set.data, set.len);
    return rc == GNUTLS_E_REQUESTED_DATA_NOT_AVAILABLE ? 0
           : rc < 0                                    ? rc
                                                       : GNUTLS_E_SHORT_MEMORY_BUFFER;
}

/* --- subjectAltNames --- */

static void add_names_of_type(struct buf *out, gnutls_subject_alt_names_t names, unsigned wanted,
                              unsigned char tag)
{
    static const unsigned char ipv4_in_ipv6[12] = {[10] = 0xff, [11] = 0xff};
    unsigned type = 0;
    gnutls_datum_t name = {0};
    for (unsigned i = 0; gnutls_subject_alt_names_get(names, i, &type, &name, NULL) == 0; i++) {
        bool is_mapped = type == GNUTLS_SAN_IPADDRESS && name.size == 16 &&
                         memcmp(name.data, ipv4_in_ipv6, sizeof ipv4_in_ipv6) == 0;
        size_t skipped = is_mapped ? sizeof ipv4_in_ipv6 : 0;
        if (type == wanted)
            add_element(out, tag, name.data + skipped, name.size - skipped);
    }
}

static int add_alt_names(struct buf *out, gnutls_x509_crq_t request)
{
    gnutls_datum_t extension = {0};
    gnutls_subject_alt_names_t names = NULL;
    int rc =
        gnutls_x509_crq_get_extension_by_oid2(request, GNUTLS_X509EXT_OID_SAN, 0, &extension, NULL);
    if (rc < 0)
        return rc == GNUTLS_E_REQUESTED_DATA_NOT_AVAILABLE ? 0 : rc;
    rc = gnutls_subject_alt_names_init(&names);
    if (rc == 0)
        rc = gnutls_x509_ext_import_subject_alt_names(&extension, names, 0);
    if (rc == 0) {
        add_names_of_type(out, names, GNUTLS_SAN_DNSNAME, 0x82);
        add_names_of_type(out, names, GNUTLS_SAN_RFC822NAME, 0x81);
        add_names_of_type(out, names, GNUTLS_SAN_IPADDRESS, 0x87);
        add_names_of_type(out, names, GNUTLS_SAN_URI, 0x86);
    }
    if (names)
        gnutls_subject_alt_names_deinit(names);
    gnutls_free(extension.data);
    return rc;
}

/* Without a subject, the extension is critical (RFC 5280, section 4.2.1.6). */
static void add_alt_names_extension(struct buf *out, struct buf *alt_names, bool is_critical)
{
    cleanup_buf struct buf extension = {0};
    ADD_LITERAL(&extension, "\x06\x03\x55\x1d\x11");
    if (is_critical)
        ADD_LITERAL(&extension, "\x01\x01\xff");
    wrap(alt_names, DER_SEQUENCE);
    add_element(&extension, DER_OCTET_STRING, alt_names->data, alt_names->len);
    add_element(out, DER_SEQUENCE, extension.data, extension.len);
}

/* --- the whole --- */

static int add_public_key(struct buf *out, gnutls_x509_crq_t request)
{
    gnutls_pubkey_t key = NULL;
    gnutls_datum_t der = {0};
    int rc = gnutls_pubkey_init(&key);
    if (rc == 0)
        rc = gnutls_pubkey_import_x509_crq(key, request, 0);
    if (rc == 0)
        rc = gnutls_pubkey_export2(key, GNUTLS_X509_FMT_DER, &der);
    if (rc == 0)
        buf_add(out, der.data, der.size);
    gnutls_free(der.data);
    gnutls_pubkey_deinit(key);
    return rc;
}

bool certificate_draft(gnutls_x509_crq_t request, struct buf *out, struct error **err)
{
    cleanup_buf struct buf subject = {0}, alt_names = {0}, extensions = {0}, body = {0};
    int rc = add_alt_names(&alt_names, request);
    for (size_t i = 0; rc == 0 && i < ARRAY_LEN(attributes); i++)
        rc = add_attribute(&subject, request, attributes[i]);
    /* version, serial number, algorithm, issuer, validity */
    ADD_LITERAL(&body, "\xa0\x03\x02\x01\x02\x02\x01\x01" ALGORITHM "\x30\x00\x30\x1e" TIME TIME);
    add_element(&body, DER_SEQUENCE, subject.data, subject.len);
    if (rc == 0)
        rc = add_public_key(&body, request);
    if (rc < 0) {
        error_setf(err, "reading the certificate request: %s", gnutls_strerror(rc));
        return false;
    }
    ADD_LITERAL(&extensions, BASIC_CONSTRAINTS); /* GnuTLS can only add to a list that exists */
    if (alt_names.len)
        add_alt_names_extension(&extensions, &alt_names, !subject.len);
    wrap(&extensions, DER_SEQUENCE);
    add_element(&body, DER_EXTENSIONS, extensions.data, extensions.len);
    wrap(&body, DER_SEQUENCE);
    ADD_LITERAL(&body, ALGORITHM "\x03\x02\x00\x00"); /* and the signature */
    add_element(out, DER_SEQUENCE, body.data, body.len);
    return true;
}
