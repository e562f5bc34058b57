// Package envtest has only tests. They run sunder from the outside, in the places where people use it.
//
// The tests of the workflows and of the scripts in .ci are part of the integration tier. Those with the build tag
// "environments" need root and hours. They try other users, toolchains, container engines, arm64, Kubernetes and act.
package envtest
