"""Sets up users and roles with python-etcd, for TestE2EAuthClients. Argument: the port."""
import sys

import etcd
from etcd import auth


def connect(**credentials):
    return etcd.Client(port=int(sys.argv[1]), **credentials)


root = connect(username="root", password="pw")
role = auth.EtcdRole(root, "py")
role.grant("/py/*", "RW")
role.write()
user = auth.EtcdUser(root, "monty")
user.password, user.roles = "pw", ["py"]
user.write()
assert "monty" in [entry["user"] for entry in user.names] and auth.Auth(root).active

monty = connect(username="monty", password="pw")
monty.write("/py/a", "1")
assert [node.value for node in monty.read("/py/", recursive=True).leaves] == ["1"]
role.revoke("/py/*", "W")
role.write()
try:
    monty.write("/py/a", "2")
    sys.exit("the write was not refused")
except etcd.EtcdInsufficientPermissions:
    user.delete()
