package loadtest

import (
	"context"
	"crypto/sha256"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/loadtest/simclient"
)

// parallelSetups is how many encrypted conversations are prepared at a time.
const parallelSetups = 16

// encryptDirects publishes an address for each user, and opens their encrypted conversations.
func (l *load) encryptDirects(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallelSetups)
	for _, c := range l.all {
		group.Go(func() error { return l.encryptDirect(ctx, c) })
	}
	if err := group.Wait(); err != nil {
		return fmt.Errorf("prepare encrypted conversations, which need encrypt_directs and users without earlier chats: %w", err)
	}
	return nil
}

func (l *load) encryptDirect(ctx context.Context, c *simclient.Conversation) error {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	var clients []*client.Client
	for _, u := range c.Users {
		conn, err := Dial(ctx, l.server, u.Name)
		if err != nil {
			return err
		}
		defer conn.Close()
		u.Address = fmt.Sprintf("age1%x", sha256.Sum256([]byte(u.Name)))[:addressBytes]
		if err := publishAddress(ctx, conn, u.Address); err != nil {
			return err
		}
		clients = append(clients, conn)
	}
	for i, conn := range clients {
		opened := &pb.OpenDirectResponse{}
		if err := conn.Call(ctx, "Directs.Open", &pb.OpenDirectRequest{UserId: c.Users[1-i].Name}, opened); err != nil {
			return err
		}
		c.SetID(opened.ConversationId)
	}
	for i, conn := range clients { // The version is final once both addresses are registered.
		for roster := (&pb.RosterResponse{}); !roster.Registered; time.Sleep(pollInterval) {
			if err := conn.Call(ctx, "Encryption.Roster", &pb.RosterRequest{ConversationId: c.ID(), Address: c.Users[i].Address}, roster); err != nil {
				return err
			}
			c.SetRoster(roster.Version)
		}
	}
	return nil
}

// addressBytes is the length of an age recipient.
const addressBytes = 62

// publishAddress publishes placeholder keys. The server does not verify keys, and no simulated user reads them.
func publishAddress(ctx context.Context, conn *client.Client, address string) error {
	const key = `{"load":true}`
	identity := &pb.SetIdentityRequest{MasterKey: key, SelfSigningKey: key, UserSigningKey: key, Secrets: []byte(key)}
	if err := conn.Call(ctx, "Keys.SetIdentity", identity, &pb.SetIdentityResponse{}); err != nil {
		return err
	}
	return conn.Call(ctx, "Keys.Publish", &pb.PublishKeysRequest{Address: address, MasterKey: key, DeviceKeys: key}, &pb.PublishKeysResponse{})
}
