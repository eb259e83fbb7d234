// Command example is a terminal chat with one user. It sends each line of its input, and also works offline.
// If the server encrypts direct chats, so does the example.
//
//	KITH_TOKEN=$(kith token ann) go run ./example bob
package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"sync"

	kith "kith.example/sdk/go"
	"kith.example/sdk/go/e2ee"
)

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: KITH_TOKEN=… example USER")
	}
	if err := run(context.Background(), os.Args[1]); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, peer string) error {
	storage, err := kith.OpenFileStorage("chat-with-" + peer + ".db")
	if err != nil {
		return err
	}
	defer storage.Close()
	client, err := kith.Open(ctx, kith.Options{
		URL:        cmp.Or(os.Getenv("SERVER_URL"), "http://127.0.0.1:8000"),
		Token:      os.Getenv("KITH_TOKEN"),
		Storage:    storage,
		Encryption: e2ee.In("keys"),
		OnError:    func(err *kith.Error) { log.Print(err) },
	})
	if err != nil {
		return err
	}
	var printers sync.WaitGroup // They exit when the client closes.
	defer printers.Wait()
	defer client.Close()

	chatID, err := findChat(ctx, client, peer)
	if err != nil {
		return err
	}
	printers.Go(func() { printMessages(ctx, client.Timeline(chatID)) })
	printers.Go(func() {
		for status := range client.Status().Watch(ctx) {
			fmt.Printf("[%s]\n", status)
		}
	})
	printers.Go(func() {
		for chats := range client.Encryption().Chats().Watch(ctx) {
			if reason := chats[chatID].GetBlocked(); reason != "" {
				fmt.Printf("[cannot send: %s]\n", reason)
			}
		}
	})
	input := bufio.NewScanner(os.Stdin)
	for input.Scan() {
		if _, err := client.Send(chatID, input.Text()); err != nil {
			return err
		}
	}
	return errors.Join(input.Err(), client.Outbox().Flush(ctx))
}

// findChat checks the stored chats first, because OpenDirect needs a connection.
func findChat(ctx context.Context, client *kith.Client, peer string) (uint64, error) {
	for _, chat := range client.Chats().Get() {
		if chat.Dialog.Peer == peer && int64(chat.ID) > 0 { // A secret chat's ID is negative.
			return chat.ID, nil
		}
	}
	return client.OpenDirect(ctx, peer)
}

// printMessages prints each message when it appears, and when its status changes.
func printMessages(ctx context.Context, timeline *kith.Timeline) {
	printed := map[string]kith.SendStatus{}
	for messages := range timeline.Messages().Watch(ctx) {
		for _, m := range messages {
			if printed[m.ID] != m.Status {
				printed[m.ID] = m.Status
				fmt.Printf("%s: %s (%s)\n", m.Sender, m.Text, m.Status)
			}
		}
		timeline.MarkRead()
	}
}
