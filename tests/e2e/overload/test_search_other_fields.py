"""Makes each list and map of the other kinds as long as it can be, in search of long steps and uncharged memory."""

from tests.e2e.overload import search
from tests.lib.processes import main


class OtherFields(search.FieldSearch):
    def test_no_field_holds_up_the_member(self):
        self.search(lambda resource: resource.kind.kind != "Pod", least_stored=70)


if __name__ == "__main__":
    main()
