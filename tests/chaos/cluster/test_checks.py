"""Each rule accepts a correct history and rejects the incorrect ones."""
import unittest

import checks
from checks import Stream

A, B, C = ("ADDED", "a"), ("MODIFIED", "a"), ("DELETED", "a")


class Rules(unittest.TestCase):
    def accepts(self, messages):
        self.assertEqual(list(messages), [])

    def rejects(self, messages, pattern):
        self.assertRegex("\n".join(messages), pattern)

    def test_writes(self):
        self.accepts(checks.lost_writes([1, 3], [1, 2, 3]))
        self.rejects(checks.lost_writes([1, 3], [1, 2]), "^3 was acknowledged")
        self.accepts(checks.undone_deletions(["a"], ["b"]))
        self.rejects(checks.undone_deletions(["a"], ["a", "b"]), "deletion of a")

    def test_counter(self):
        self.accepts(checks.wrong_counter(4, 5, 4))
        self.accepts(checks.wrong_counter(4, 5, 5))
        self.rejects(checks.wrong_counter(4, 5, 3), "read 3")
        self.rejects(checks.wrong_counter(4, 5, 6), "read 6")

    def test_watches(self):
        whole = Stream(1, 9, [(2, A), (5, B), (7, C)])
        self.accepts(checks.watch_errors({2: A, 12: A}, [whole, Stream(2, 5, [(5, B)])]))
        self.rejects(checks.watch_errors({8: A}, [whole]), "missed .* revision 8")
        self.rejects(checks.watch_errors({}, [Stream(1, 7, [(2, A), (7, C)]), whole]), "missed .* revision 5")
        self.rejects(checks.watch_errors({}, [Stream(1, 5, [(5, B), (5, B)])]), "5 arrived after 5")
        self.rejects(checks.watch_errors({}, [Stream(1, 5, [(5, B), (2, A)])]), "2 arrived after 5")
        self.rejects(checks.watch_errors({5: C}, [whole]), "5 is both")

    def test_jobs(self):
        status = {"succeeded": 3, "completedIndexes": "0-1,3"}
        self.accepts(checks.job_errors(4, {}, status, {0, 1, 2, 3}))
        self.rejects(checks.job_errors(4, {}, status | {"succeeded": 4}, {0, 1, 3}), "succeeded is 4")
        self.rejects(checks.job_errors(4, {}, {"succeeded": 3, "completedIndexes": "0-1,1"}, {0, 1}), "succeeded is 3")
        self.rejects(checks.job_errors(4, {}, status, {0, 1}), r"\[3\] are counted, but never ran")
        self.rejects(checks.job_errors(4, {"completedIndexes": "2"}, status, {0, 1, 3}), "no longer counted")
        self.rejects(checks.job_errors(4, {}, status | {"completionTime": ""}, {0, 1, 3}), "is complete")

    def test_identities(self):
        self.accepts(checks.shared_identities([("db-0", "x"), ("db-1", "y")]))
        self.rejects(checks.shared_identities([("db-0", "x"), ("db-1", "y"), ("db-0", "z")]), "db-0 runs twice: x and z")


if __name__ == "__main__":
    unittest.main()
