/* Reviews of tokens and of access: answered by auth/access_review.c, never stored. */
#include "apiserver/kinds/kind.h"

/* --- SelfSubjectReview --- */

static struct resource resource_selfsubjectreviews = {
    .group = "authentication.k8s.io",
    .version = "v1",
    .kind = "SelfSubjectReview",
    .plural = "selfsubjectreviews",
    .singular = "selfsubjectreview",
    .verbs = VERB_CREATE,
    .create = answer_review,
};

/* --- TokenReview --- */

static struct resource resource_tokenreviews = {
    .group = "authentication.k8s.io",
    .version = "v1",
    .kind = "TokenReview",
    .plural = "tokenreviews",
    .singular = "tokenreview",
    .verbs = VERB_CREATE,
    .create = answer_review,
};

/* --- LocalSubjectAccessReview --- */

static struct resource resource_localsubjectaccessreviews = {
    .group = "authorization.k8s.io",
    .version = "v1",
    .kind = "LocalSubjectAccessReview",
    .plural = "localsubjectaccessreviews",
    .singular = "localsubjectaccessreview",
    .namespaced = true,
    .verbs = VERB_CREATE,
    .create = answer_review,
};

/* --- SelfSubjectAccessReview --- */

static struct resource resource_selfsubjectaccessreviews = {
    .group = "authorization.k8s.io",
    .version = "v1",
    .kind = "SelfSubjectAccessReview",
    .plural = "selfsubjectaccessreviews",
    .singular = "selfsubjectaccessreview",
    .verbs = VERB_CREATE,
    .create = answer_review,
};

/* --- SelfSubjectRulesReview --- */

static struct resource resource_selfsubjectrulesreviews = {
    .group = "authorization.k8s.io",
    .version = "v1",
    .kind = "SelfSubjectRulesReview",
    .plural = "selfsubjectrulesreviews",
    .singular = "selfsubjectrulesreview",
    .verbs = VERB_CREATE,
    .create = answer_review,
};

/* --- SubjectAccessReview --- */

static struct resource resource_subjectaccessreviews = {
    .group = "authorization.k8s.io",
    .version = "v1",
    .kind = "SubjectAccessReview",
    .plural = "subjectaccessreviews",
    .singular = "subjectaccessreview",
    .verbs = VERB_CREATE,
    .create = answer_review,
};

struct resource *const kinds_reviews[] = {&resource_selfsubjectreviews,
                                          &resource_tokenreviews,
                                          &resource_localsubjectaccessreviews,
                                          &resource_selfsubjectaccessreviews,
                                          &resource_selfsubjectrulesreviews,
                                          &resource_subjectaccessreviews,
                                          NULL};
