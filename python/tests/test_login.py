"""The Python client uses the cluster and the certificate that `gradmill login` remembered."""

import pytest
from account import Account

from gradmill import Client


def test_client_uses_the_login(monkeypatch):
    with Account() as owner, Account() as user:
        up = owner.up()
        login = user.query(*up.login)
        monkeypatch.delenv("GRADMILL_COORDINATOR", raising=False)
        monkeypatch.setenv("XDG_CONFIG_HOME", user.environment["XDG_CONFIG_HOME"])
        assert Client().address == up.address
        assert Client().jobs() == []

        owner.gradmill("token", "revoke", login["name"])
        with pytest.raises(PermissionError, match="revoked"):
            Client().jobs()

        user.gradmill("logout")
        with pytest.raises(ValueError, match="gradmill login"):
            Client()
