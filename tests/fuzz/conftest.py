import pytest

from tests.fuzz.harness import Parts, plan_for


@pytest.fixture
def start(tmp_path):
    """Start a cluster of a design with these methods, and return the parts of the search around it."""
    started = []

    def parts(*methods, nodes=3, **options):
        started.append(Parts(plan_for(tmp_path, *methods, nodes=nodes), **options))
        return started[-1]

    yield parts
    for one in started:
        one.close()
