"""A driver for MySQL and MariaDB. It needs PyMySQL, and sqlcalls.py with its tables.

Usage: mysql.py HOST:PORT USER DATABASE
"""
import argparse
import contextlib
import signal

import pymysql
from pymysql.constants import CLIENT, ER

import sqlcalls

parser = argparse.ArgumentParser()
parser.add_argument("address")
parser.add_argument("user", help="a user without a password")
parser.add_argument("database")
options = parser.parse_args()

# The server has rolled back. CHECKREAD comes from MariaDB's innodb_snapshot_isolation.
CONFLICTS = {ER.LOCK_DEADLOCK, ER.CHECKREAD}
# The server is read-only, or a Galera node outside the primary component.
REFUSALS = {ER.OPTION_PREVENTS_STATEMENT, ER.UNKNOWN_COM_ERROR}


def time_out(*_):
    raise TimeoutError("timed out")


class MySQL(sqlcalls.Session):
    errors = (pymysql.Error,)
    on_duplicate = "ON DUPLICATE KEY UPDATE"
    keep_duplicate = "ON DUPLICATE KEY UPDATE id = id"
    connection = None
    galera = False

    @contextlib.contextmanager
    def until_deadline(self):
        """PyMySQL's own timeouts are fixed when it connects."""
        signal.setitimer(signal.ITIMER_REAL, self.time_left())
        try:
            yield
        finally:
            signal.setitimer(signal.ITIMER_REAL, 0)

    def connect(self):
        host, port = options.address.rsplit(":", 1)
        with self.until_deadline():
            self.connection = pymysql.connect(
                host=host, port=int(port), user=options.user, database=options.database, autocommit=True,
                sql_mode="ANSI_QUOTES,STRICT_ALL_TABLES", client_flag=CLIENT.FOUND_ROWS)
        self.galera = ("wsrep_on", "ON") in self.execute("SHOW VARIABLES LIKE 'wsrep_on'").fetchall()

    def close(self):
        if self.connection and self.connection.open:
            self.connection.close()

    def execute(self, text, values=None):
        cursor = self.connection.cursor()
        try:
            with self.until_deadline():
                cursor.execute(text, values)
        except pymysql.Error as error:
            # Galera reports a failed certification as a deadlock. It reports the same if the node loses the cluster
            # during the certification, when other nodes may have received the transaction.
            if self.galera and self.may_commit and error.args[0] == ER.LOCK_DEADLOCK:
                raise
            if error.args[0] in CONFLICTS:
                raise sqlcalls.Conflict(error) from error
            if error.args[0] in REFUSALS:
                raise sqlcalls.Refused(error) from error
            raise
        return cursor

    def perform(self, call):
        if call["op"] == "status":
            (read_only,) = self.execute("SELECT @@read_only").fetchone()
            return {"role": "leader" if read_only in (0, "OFF") else "follower"}
        return super().perform(call)


signal.signal(signal.SIGALRM, time_out)
MySQL().serve()
