# sunder run --target docs/examples/maelstrom/registers.yaml
# and with a mistake: --target-flag reads=local
program: python3
arguments: ["{{.Dir}}/transactions.py"]
maelstrom: txn-rw-register
