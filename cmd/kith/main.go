// Command kith runs the Kith server and its administration tools.
package main

import "kith"

func main() { kith.Main() }
