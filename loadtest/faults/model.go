package main

import (
	"fmt"
	"math"

	"github.com/anishathalye/porcupine"
)

const (
	// tailLength is the number of messages that a read returns.
	tailLength = 3
	// never is the return time of an operation with an unknown outcome. Such an operation can take effect
	// at any later time, including after all others, which is the same as not at all.
	never = math.MaxInt64
)

// A message is an entry of the log. Its seq counts from 1.
type message struct {
	seq  uint64
	text string
}

// A tail holds the latest messages of a log, newest first. A shorter log leaves the rest zero.
type tail [tailLength]message

// with returns the tail after m is appended.
func (t tail) with(m message) tail {
	copy(t[1:], t[:])
	t[0] = m
	return t
}

// send is the input of an operation that appends a text. The output is the message's seq, or nil if the
// outcome is unknown.
type send string

// read is the input of an operation whose output is the log's tail.
type read struct{}

// logModel specifies a conversation as an append-only log.
var logModel = porcupine.Model{
	Init: func() any { return tail{} },
	Step: func(state, input, output any) (bool, any) {
		log := state.(tail)
		text, isSend := input.(send)
		if !isSend {
			return output == log, log
		}
		seq := log[0].seq + 1
		return output == nil || output == seq, log.with(message{seq, string(text)})
	},
	DescribeOperation: func(input, output any) string { return fmt.Sprintf("%T %v → %v", input, input, output) },
}
