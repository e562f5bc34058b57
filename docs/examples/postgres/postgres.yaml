# One PostgreSQL server. On Debian or Ubuntu:
#   apt-get install postgresql python3-psycopg2
flags:
  isolation: serializable # or "repeatable read", or "read committed"

nodes: 1
program: /usr/lib/postgresql/*/bin/postgres # the newest version, or else the one on PATH
arguments:
  - -D{{.DataDir}}/postgres
  - --listen_addresses={{.Self.Host}}
  - --port={{.Self.Port "client"}}
  - --unix_socket_directories=
  - --hba_file={{.DataDir}}/hba.conf
  - --default_transaction_isolation={{flag "isolation"}}
  - --deadlock_timeout=20ms # with the default of 1 s, clients would time out first
  - --log_min_messages=log # leaves out the error of every conflict
  - --dynamic_shared_memory_type=sysv
  - --shared_buffers=16MB
root: false
ports: [client]
ready_log: ready to accept connections
same_addresses: true # selects the netns fleet, which has power failures and keeps other users from the server
files:
  hba.conf: host all all samenet trust

prepare:
  - program: /usr/lib/postgresql/*/bin/initdb
    arguments: [--username=postgres, --no-locale, --data-checksums, "{{.DataDir}}/postgres"]
setup:
  - program: psql
    arguments:
      - postgresql://postgres@{{.Self.Addr "client"}}
      - --set=ON_ERROR_STOP=1
      - --command=CREATE TABLE IF NOT EXISTS kv (key text PRIMARY KEY, value text)
      - --command=CREATE TABLE IF NOT EXISTS numbers (name text, id bigint, amount bigint, PRIMARY KEY (name, id))

driver:
  program: /usr/bin/python3 # Debian's, which has psycopg2
  arguments: ["{{.Dir}}/../drivers/sql.py", 'postgresql://postgres@{{.Addr "client"}}']
  operations: [read, write, cas, txn, set, bank, counter]

promise: serializable
