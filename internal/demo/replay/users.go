package replay

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/internal/demo/irc"
)

// enter connects a user if necessary, and adds them to the group if they are not a member.
func (r *dayReplay) enter(ctx context.Context, nick string) (*person, error) {
	if p := r.connected[nick]; p != nil {
		r.markActive(nick)
		return p, nil
	}
	if len(r.order) >= maxConnected {
		r.drop(r.order[0])
	}
	user := irc.UserID(nick)
	c, err := r.dial(ctx, user)
	if err != nil {
		return nil, err
	}
	p := &person{Client: c, user: user}
	r.connected[nick] = p
	r.order = append(r.order, nick)
	if r.members[nick] {
		return p, nil
	}
	name := &pb.ChangeProfileRequest{FirstName: &nick}
	if err := call(ctx, c, "Profiles.Change", name, &pb.ChangeProfileResponse{}); err != nil {
		return nil, err
	}
	if err := call(ctx, c, "Groups.Join", &pb.JoinRequest{ConversationId: r.group}, &pb.JoinResponse{}); err != nil {
		return nil, err
	}
	r.members[nick] = true
	return p, nil
}

// leave removes a user from the group and disconnects them.
func (r *dayReplay) leave(ctx context.Context, nick string) error {
	if !r.members[nick] {
		return nil // The user never joined.
	}
	p, err := r.enter(ctx, nick)
	if err != nil {
		return err
	}
	delete(r.members, nick)
	defer r.drop(nick)
	return call(ctx, p.Client, "Groups.Leave", &pb.LeaveRequest{ConversationId: r.group}, &pb.LeaveResponse{})
}

// markActive marks a user as the most recently active.
func (r *dayReplay) markActive(nick string) {
	i := slices.Index(r.order, nick)
	r.order = append(slices.Delete(r.order, i, i+1), nick)
}

// drop disconnects a user without leaving the group.
func (r *dayReplay) drop(nick string) {
	p := r.connected[nick]
	if p == nil {
		return
	}
	p.Close()
	delete(r.connected, nick)
	i := slices.Index(r.order, nick)
	r.order = slices.Delete(r.order, i, i+1)
}

func (r *dayReplay) disconnectAll() {
	for _, p := range r.connected {
		p.Close()
	}
}

func (r *dayReplay) dial(ctx context.Context, user string) (*client.Client, error) {
	token, err := r.Token(user)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return client.Dial(ctx, client.Config{URL: r.URL, Token: token, App: "kith dev"})
}

func call(ctx context.Context, as *client.Client, method string, req, resp proto.Message) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if err := as.Call(ctx, method, req, resp); err != nil {
		return fmt.Errorf("%s: %w", method, err)
	}
	return nil
}
