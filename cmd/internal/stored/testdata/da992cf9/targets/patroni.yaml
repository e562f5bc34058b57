# PostgreSQL with automatic failover by Patroni, which elects the primary in etcd. On Debian 12:
#   apt-get install patroni postgresql etcd-server python3-etcd python3-psycopg2
flags:
  synchronous: "false" # true: Patroni's strict synchronous mode
  bin: /usr/lib/postgresql/15/bin # where initdb is

roles:
  etcd: {target: etcd@v3.4.23, program: etcd, nodes: 3}

program: patroni
arguments: ["{{.DataDir}}/patroni.yaml"]
root: false
ports: [client, rest]
files:
  patroni.yaml: |
    scope: sunder
    name: {{.Node}}
    restapi:
      listen: {{.Self.Addr "rest"}}
      connect_address: {{.Self.Addr "rest"}}
    etcd3:
      hosts: {{(.Role "etcd").Addrs "client"}}
    watchdog: {mode: "off"}
    bootstrap:
      dcs:
        # A third of Patroni's default lease or less, so that a minute has several failovers.
        ttl: 7
        loop_wait: 1
        retry_timeout: 3
        synchronous_mode: {{flag "synchronous"}}
        synchronous_mode_strict: {{flag "synchronous"}}
        postgresql:
          use_pg_rewind: true
          # Patroni drops the replication slot of an absent standby, which then needs a new copy unless its WAL is kept.
          parameters: {wal_keep_size: 2GB}
      initdb: [data-checksums]
    postgresql:
      listen: {{.Self.Addr "client"}}
      connect_address: {{.Self.Addr "client"}}
      bin_dir: {{json (flag "bin")}}
      data_dir: {{json (print .DataDir "/postgres")}}
      pgpass: {{json (print .DataDir "/pgpass")}}
      authentication:
        superuser: {username: postgres}
        replication: {username: replicator}
      pg_hba: [host all all samenet trust, host replication all samenet trust] # written at every start
      basebackup: {checkpoint: fast}
      remove_data_directory_on_rewind_failure: true
      parameters: {unix_socket_directories: "", dynamic_shared_memory_type: sysv, shared_buffers: 16MB}

setup:
  - program: psql
    arguments:
      - postgresql://postgres@{{.Self.Addr "client"}}
      - --command=CREATE TABLE IF NOT EXISTS kv (key text PRIMARY KEY, value text)

driver:
  program: python3
  arguments: ["{{.Dir}}/../drivers/sql.py", 'postgresql://postgres@{{.Addr "client"}}']
  operations: [read, write, cas, status]
serves: leader

# A deposed primary answers reads until Patroni stops it, so neither mode is linearizable.
promise: eventual
