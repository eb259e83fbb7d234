// Command kith-load is the load generator. `kith load` runs it.
package main

import "kith.example/loadtest/command"

func main() { command.Main() }
