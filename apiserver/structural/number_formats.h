/* The string formats of OpenAPI schemas that consist of numbers, as Kubernetes checks them. */
#pragma once
#include <stdbool.h>

bool format_is_isbn(const char *text);
bool format_is_isbn10(const char *text);
bool format_is_isbn13(const char *text);
bool format_is_credit_card(const char *text);
bool format_is_ssn(const char *text);
bool format_is_rgb_color(const char *text);
