// Package bench measures the cost of each stage of message processing. README.md lists the benchmarks and how
// to reproduce them.
//
// The workload matches the comparison with other servers: 400 users in 200 pairs, each with a fixed number
// of 128-byte messages in flight. A message completes only when it is both acknowledged and delivered. A
// missing, late, duplicated or reordered message or reply fails the run.
package bench
