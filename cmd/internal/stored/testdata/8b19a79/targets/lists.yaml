# sunder run --target docs/examples/maelstrom/lists.yaml
# and with a mistake: --target-flag reads=local
program: python3
arguments: ["{{.Dir}}/transactions.py"]
maelstrom: txn-list-append
