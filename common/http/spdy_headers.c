#include "common/http/spdy_headers.h"
#include <string.h>
#include <zlib.h>
#include "common/http/spdy.h"

enum { HEADERS_MAX = 4096 };

/* The compression dictionary that SPDY/3 prescribes in section 2.6.10.1: these words, each after
 * its length, and then the text. */
static const char dictionary_words[] =
    "options,head,post,put,delete,trace,accept,accept-charset,accept-encoding,accept-language,acc"
    "ept-ranges,age,allow,authorization,cache-control,connection,content-base,content-encoding,co"
    "ntent-language,content-length,content-location,content-md5,content-range,content-type,date,e"
    "tag,expect,expires,from,host,if-match,if-modified-since,if-none-match,if-range,if-unmodified"
    "-since,last-modified,location,max-forwards,pragma,proxy-authenticate,proxy-authorization,ran"
    "ge,referer,retry-after,server,te,trailer,transfer-encoding,upgrade,user-agent,vary,via,warni"
    "ng,www-authenticate,method,get,status,200 OK,version,HTTP/1.1,url,public,set-cookie,keep-ali"
    "ve,origin,";
static const char dictionary_text[] =
    "10010120120220520630030230330430530630740240540640740840941041141241341441541641750250450520"
    "3 Non-Authoritative Information204 No Content301 Moved Permanently400 Bad Request401 Unautho"
    "rized403 Forbidden404 Not Found500 Internal Server Error501 Not Implemented503 Service Unava"
    "ilableJan Feb Mar Apr May Jun Jul Aug Sept Oct Nov Dec 00:00:00 Mon, Tue, Wed, Thu, Fri, Sat"
    ", Sun, GMTchunked,text/html,image/png,image/jpg,image/gif,application/xml,application/xhtml+"
    "xml,text/plain,text/javascript,publicprivatemax-age=gzip,deflate,sdchcharset=utf-8charset=is"
    "o-8859-1,utf-,*,enq=0.";

static int set_dictionary(z_stream *z)
{
    cleanup_buf struct buf dictionary = {0};
    for (const char *word = dictionary_words; *word; word += strcspn(word, ",") + 1)
        spdy_add_string(&dictionary, word, strcspn(word, ","));
    buf_adds(&dictionary, dictionary_text);
    return inflateSetDictionary(z, (const Bytef *)dictionary.data, (uInt)dictionary.len);
}

bool spdy_first_headers_have(const void *block, size_t len, const char *name, const char *value)
{
    Bytef headers[HEADERS_MAX];
    z_stream z = {.next_in = (Bytef *)block,
                  .avail_in = (uInt)len,
                  .next_out = headers,
                  .avail_out = sizeof headers};
    if (inflateInit(&z) != Z_OK)
        return false;
    if (inflate(&z, Z_SYNC_FLUSH) == Z_NEED_DICT && set_dictionary(&z) == Z_OK)
        inflate(&z, Z_SYNC_FLUSH);
    inflateEnd(&z);
    cleanup_buf struct buf wanted = {0};
    spdy_add_string(&wanted, name, strlen(name));
    spdy_add_string(&wanted, value, strlen(value));
    return memmem(headers, sizeof headers - z.avail_out, wanted.data, wanted.len) != NULL;
}
