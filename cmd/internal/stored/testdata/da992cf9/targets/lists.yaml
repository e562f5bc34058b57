# sunder run --target docs/examples/maelstrom/lists.yaml
# To plant a bug, add --target-flag reads=local
program: python3
arguments: ["{{.Dir}}/transactions.py"]
maelstrom: txn-list-append
