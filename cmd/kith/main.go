// Command kith runs the Kith server and its administration tools.
package main

import kith "kith.example"

func main() { kith.Main() }
