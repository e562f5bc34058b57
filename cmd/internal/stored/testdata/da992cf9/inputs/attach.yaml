# A running etcd cluster under systemd. Copy this file, and replace the ID, the hosts and the commands. Then:
#   sunder run --target etcd --attach staging.yaml --nemesis kill@leader,pause --dry-run
cluster: "0123456789abcdef" # a run with a wrong ID shows the actual one
nodes:
  n1: {client: "https://a.staging.example:2379"}
  n2: {client: "https://b.staging.example:2379"}
  n3: {client: "https://c.staging.example:2379"}

tls: {ca: ca.pem, cert: client.pem, key: client-key.pem}
user: sunder
secret_env: STAGING_PASSWORD

# A check exits with 0 while its fault is active, and otherwise with 1. ssh exits with 255 if it cannot connect.
faults:
  kill: # the stop cancels systemd's automatic restart
    do: [ssh, -oBatchMode=yes, "{{.Host}}", "sudo -n systemctl kill -s KILL etcd && sudo -n systemctl stop etcd"]
    undo: [ssh, -oBatchMode=yes, "{{.Host}}", "sudo -n systemctl start --no-block etcd"]
    check: [ssh, -oBatchMode=yes, "{{.Host}}", 'test "$(systemctl show -p MainPID --value etcd)" = 0']
  pause:
    do: [ssh, -oBatchMode=yes, "{{.Host}}", "sudo -n systemctl kill -s STOP etcd"]
    undo: [ssh, -oBatchMode=yes, "{{.Host}}", "sudo -n systemctl kill -s CONT etcd"]
    check: [ssh, -oBatchMode=yes, "{{.Host}}", "ps -C etcd -o stat= | grep -q ^T"]

logs: [ssh, -oBatchMode=yes, "{{.Host}}", "journalctl --follow --lines=0 --output=cat --unit=etcd"]
