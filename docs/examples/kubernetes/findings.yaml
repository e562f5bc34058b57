# The findings that have a ticket, are fixed or no longer matter (docs/etcd-consul/nightly.md#settle-a-finding).
# A night offers lines for each open finding. Append one of them here, with its indentation.
findings:
