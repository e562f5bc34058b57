# sunder run --target docs/examples/maelstrom/registers.yaml
# To plant a bug, add --target-flag reads=local
program: python3
arguments: ["{{.Dir}}/transactions.py"]
maelstrom: txn-rw-register
