#include "common/program/validate_only.h"

bool validate_only, validate_protection;
