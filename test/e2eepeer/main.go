// Command e2eepeer lets browser tests operate devices of the Go encryption client.
//
// It reads one JSON request per line, such as {"id":1,"op":"send","device":"bob","chat":"17","text":"Hi"},
// and writes one reply per line with the same id, and "error" on failure. A chat is a conversation ID in
// decimal, or the ID of a secret chat. See operations.go for the operations.
//
// Between requests, all devices sync every 200 ms. Sync errors are ignored, so the server may restart.
package main

import (
	"context"
	"encoding/json"
	"io"
	"log"
	"os"
	"time"

	"kith.example/internal/demo/e2ee"
)

const syncEvery = 200 * time.Millisecond

// A request has the parameters of all operations.
type request struct {
	ID          int      `json:"id"`
	Op          string   `json:"op"`
	Device      string   `json:"device"`
	URL         string   `json:"url"`
	Token       string   `json:"token"`
	RecoveryKey string   `json:"recovery_key"`
	Replace     bool     `json:"replace"`
	Chat        string   `json:"chat"`
	User        string   `json:"user"`
	Text        string   `json:"text"`
	File        []byte   `json:"file"`
	Target      string   `json:"target"`
	Emojis      []string `json:"emojis"`
	Ref         string   `json:"ref"`
	Ciphertext  string   `json:"ciphertext"`
}

type object = map[string]any

// devices holds the open devices by name.
type devices map[string]*e2ee.Device

func main() {
	ctx := context.Background()
	all := devices{}
	out := json.NewEncoder(os.Stdout)
	requests := make(chan request)
	go readRequests(requests) // Exits the process when the input ends.
	for timer := time.NewTimer(syncEvery); ; {
		select {
		case r := <-requests:
			reply, err := all.run(ctx, r)
			if err != nil {
				reply = object{"error": err.Error()}
			}
			reply["id"] = r.ID
			if err := out.Encode(reply); err != nil {
				log.Fatal(err)
			}
		case <-timer.C:
			for _, d := range all {
				_ = d.Sync(ctx) // The next round retries, and the sync operation reports errors.
			}
			timer.Reset(syncEvery)
		}
	}
}

func readRequests(requests chan<- request) {
	for in := json.NewDecoder(os.Stdin); ; {
		var r request
		if err := in.Decode(&r); err == io.EOF {
			os.Exit(0)
		} else if err != nil {
			log.Fatal(err)
		}
		requests <- r
	}
}
