import pytest

from tests.support.compartment_staff import make_staffed_world


@pytest.fixture
def world():
    return make_staffed_world()
