// Package idmap chooses the user and group IDs of new user namespaces, on Linux.
//
// Capabilities apply only to files whose owner and group are mapped. A namespace that mapped only root would therefore
// lock root out of other users' files, such as the working directory of a command that was started with sudo.
package idmap
