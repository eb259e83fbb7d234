package kith_test

import (
	"context"
	"errors"
	"fmt"
	"log"

	kith "kith.example/sdk/go"
	"kith.example/sdk/go/api"
)

var (
	ctx    = context.Background()
	client *kith.Client
)

// Sending works offline, even before the first token arrives.
func ExampleClient_Send() {
	client, err := kith.Open(ctx, kith.Options{
		URL:      "https://chat.example.com",
		GetToken: func(context.Context) (string, error) { return "", errors.New("no network") },
	})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	if _, err := client.Send(17, "Hello"); err != nil {
		log.Fatal(err)
	}
	for _, m := range client.Timeline(17).Messages().Get() {
		fmt.Println(m.Text, m.Status)
	}
	// Output: Hello pending
}

func ExampleClient_Chats() {
	for chats := range client.Chats().Watch(ctx) {
		for _, chat := range chats {
			fmt.Printf("%s: %d unread\n", chat.Title, chat.Unread)
		}
	}
}

// This bot echoes the messages that arrive while it runs.
func ExampleClient_Events() {
	for event, err := range client.Events(ctx) {
		if message, ok := event.Body.(*api.MessageSent); ok && event.By != client.UserID() {
			_, err = client.SendContent(event.ChatID, message.Content)
		}
		if err != nil {
			log.Print(err)
		}
	}
}

func ExampleClient_SendFile() {
	photo := &api.Content{Type: &api.Content_Image{Image: &api.Image{Media: &api.Media{}, Caption: "Look!"}}}
	if _, err := client.SendFile(17, kith.File{Path: "photo.jpg"}, photo); err != nil {
		log.Print(err)
	}
}

func ExampleCall() {
	group, err := kith.Call(ctx, client, api.GroupsCreate, &api.CreateGroupRequest{Name: "Book club"})
	var failure *kith.Error
	switch {
	case errors.As(err, &failure) && failure.Code == kith.CodeOffline:
		fmt.Println("You are offline.")
	case err != nil:
		log.Print(err)
	default:
		fmt.Println("Created chat", group.ConversationId)
	}
}

func ExampleOpenAuth() {
	const url = "https://chat.example.com"
	storage, err := kith.OpenFileStorage("chats.db")
	if err != nil {
		log.Fatal(err)
	}
	defer storage.Close()
	auth, err := kith.OpenAuth(kith.AuthOptions{URL: url, Storage: storage})
	if err == nil && !auth.SignedIn() {
		_, err = auth.SignIn(ctx, "ann", "her password")
	}
	if err != nil {
		log.Fatal(err)
	}
	client, err := kith.Open(ctx, kith.Options{URL: url, Auth: auth, Storage: storage})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
}
