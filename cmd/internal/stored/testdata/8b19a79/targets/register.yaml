# A program for Maelstrom, as it is:
# sunder run --target docs/examples/maelstrom/register.yaml --mix read=50,write=50
program: python3
arguments: ["{{.Dir}}/register.py"]
maelstrom: lin-kv
