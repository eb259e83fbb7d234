// Package bench measures the cost of each stage of a message. README.md lists the results and the
// command for each.
//
// The load is the same as that of the servers with which Kith is compared: 400 users in
// 200 pairs, each with a fixed number of messages in flight and 128 bytes of text per
// message. A user may send the next message only when the previous one was acknowledged
// and delivered. So only delivered messages count. A message or reply that is missing,
// late, duplicated or out of order fails the run.
package bench
