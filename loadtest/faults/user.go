package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
	"kith.example/gateway/client"
)

// firstText is the text of each group's first message.
const firstText = "first"

// An httpUser calls the API over HTTP.
type httpUser struct {
	testbed *testbed
	token   string
}

func (tb *testbed) newUser(name string) httpUser {
	token, err := tb.token(name)
	tb.must(err)
	return httpUser{tb, token}
}

// createGroup creates a group with one message, and returns its ID and the message's seq.
func (u httpUser) createGroup() (id, seq uint64) {
	name := fmt.Sprint("group-", time.Now().UnixNano())
	group := &pb.CreateGroupResponse{}
	first := &pb.SendResponse{}
	u.mustCall("Groups.Create", &pb.CreateGroupRequest{RequestId: name, Name: name}, group)
	u.mustCall("Messages.Send", sendRequest(group.ConversationId, firstText), first)
	return group.ConversationId, first.Seq
}

// mustCall retries a call on random nodes and gateways until it succeeds.
func (u httpUser) mustCall(method string, req, resp proto.Message) {
	tb := u.testbed
	all := u.testbed.processes()
	tb.await(method+" to succeed", func() bool {
		n := all[rand.N(len(all))] // Retries must not change the seeded sequence of faults.
		ctx, cancel := context.WithTimeout(tb.ctx, waitTimeout/4)
		defer cancel()
		err := client.PostProto(ctx, n.HTTP, u.token, method, req, resp)
		if err != nil {
			tb.note("%s failed at %s: %v", method, n.name, err)
		}
		return err == nil
	})
}

func (u httpUser) call(ctx context.Context, n *node, method string, req, resp proto.Message) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return client.PostProto(ctx, n.HTTP, u.token, method, req, resp)
}

func sendRequest(conversation uint64, text string) *pb.SendRequest {
	return &pb.SendRequest{ConversationId: conversation, RequestId: text, Content: &pb.Content{Type: &pb.Content_Text{Text: &pb.Text{Text: text}}}}
}
