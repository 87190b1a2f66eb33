#!/usr/bin/env python3
"""Makes each list and map of the other kinds as long as it can be, in search of long steps and uncharged memory."""

import search
from harness import main


class OtherFields(search.FieldSearch):
    def test_no_field_holds_up_the_member(self):
        self.search(lambda resource: resource.kind.kind != "Pod", least_stored=70)


if __name__ == "__main__":
    main()
