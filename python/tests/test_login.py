"""The Python client uses the login, or else the running `gradmill up`."""

import pickle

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


def test_client_finds_up_but_not_the_next_server_on_its_port(monkeypatch):
    with Account() as user, Account() as other:
        monkeypatch.delenv("GRADMILL_COORDINATOR", raising=False)
        monkeypatch.setenv("XDG_CONFIG_HOME", user.environment["XDG_CONFIG_HOME"])
        port = user.reserve_port()
        up = user.up_without_tls(port=port)
        client = pickle.loads(pickle.dumps(Client()))
        assert (client.address, client.jobs()) == (up.address, [])

        up.stop()
        other.up_without_tls(port=port)
        with pytest.raises(ConnectionError, match="no longer belongs"):
            client.jobs()
        with pytest.raises(ValueError, match="gradmill up"):
            Client()
