#include "common/pod/port_list.h"
#include <string.h>

bool port_list_append(cJSON *ports, const char *text, struct error **err)
{
    do {
        size_t length = strcspn(text, ","), digits = strspn(text, "0123456789");
        int port = 0;
        for (size_t i = 0; i < digits && port <= UINT16_MAX; i++)
            port = 10 * port + (text[i] - '0');
        if (!length || digits != length || port > UINT16_MAX) {
            error_set(err, 400, "BadRequest", "strconv.ParseUint: parsing \"%.*s\": %s",
                      (int)length, text,
                      port > UINT16_MAX ? "value out of range" : "invalid syntax");
            return false;
        }
        cJSON_AddItemToArray(ports, json_create_number(port));
        text += length;
    } while (*text++);
    return true;
}
