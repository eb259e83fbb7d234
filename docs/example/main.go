// Command example is a Kith server with an additional feature: a to-do list for each
// conversation.
package main

import (
	kith "kith.example"
	"kith.example/docs/example/todos"
)

func main() { kith.Main(todos.Feature) }
