// Package feed serves gateways and the nodes of other replica sets. It sends each its part of every log entry, and
// answers its reads. Package sets implements the other side.
package feed
