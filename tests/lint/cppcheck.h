/* For cppcheck, which reads no system headers: cJSON's loop. */
#define cJSON_ArrayForEach(element, array)                                                         \
    for (element = (array) ? (array)->child : NULL; element; element = element->next)
/* It cannot parse a _Generic selection inside a conditional expression. */
#define _Generic(...) selected_function
/* Nor does it define an architecture. */
#define __x86_64__ 1
