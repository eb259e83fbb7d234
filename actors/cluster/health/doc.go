// Package health describes a cluster to operators: the status of its nodes, replica sets and gateways, and the verdict,
// warnings and advice that follow from it.
package health
