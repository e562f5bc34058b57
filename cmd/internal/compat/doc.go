// Package compat is the compatibility gate: it describes sunder's public interfaces as text listings, and compares
// them with the listings of earlier releases. Only tests import it.
//
// There are three listings. [APIFile] has the exported Go declarations, [FormatsFile] the JSON and YAML fields and the
// HTTP routes, and [CLIFile] the commands, flags, flag values, exit codes and JSON output. The directory
// testdata/current has today's listings, which the tests rewrite with -compat.update. Each directory in
// testdata/releases has the listings of one release and files that it wrote; no code writes there.
//
// docs/project/contributing.md describes the procedure.
package compat
