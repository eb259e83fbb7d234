package replay

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith/actors/pb"
	"kith/gateway/client"
	"kith/loadtest/irc"
)

// enter connects a person if necessary. On their first visit they join the group.
func (s *street) enter(ctx context.Context, nick string) (*person, error) {
	if p := s.connected[nick]; p != nil {
		s.spoke(nick)
		return p, nil
	}
	if len(s.order) >= maxConnected {
		s.drop(s.order[0])
	}
	user := irc.UserID(nick)
	c, err := s.dial(ctx, user)
	if err != nil {
		return nil, err
	}
	p := &person{Client: c, user: user}
	s.connected[nick] = p
	s.order = append(s.order, nick)
	if s.members[nick] {
		return p, nil
	}
	name := &pb.ChangeProfileRequest{FirstName: &nick}
	if err := call(ctx, c, "Profiles.Change", name, &pb.ChangeProfileResponse{}); err != nil {
		return nil, err
	}
	if err := call(ctx, c, "Groups.Join", &pb.JoinRequest{ConversationId: s.group}, &pb.JoinResponse{}); err != nil {
		return nil, err
	}
	s.members[nick] = true
	return p, nil
}

// leave removes a person from the group.
func (s *street) leave(ctx context.Context, nick string) error {
	if !s.members[nick] {
		return nil // They left before they said anything.
	}
	p, err := s.enter(ctx, nick)
	if err != nil {
		return err
	}
	delete(s.members, nick)
	defer s.drop(nick)
	return call(ctx, p.Client, "Groups.Leave", &pb.LeaveRequest{ConversationId: s.group}, &pb.LeaveResponse{})
}

// spoke moves a person to the end of the order, so that they are disconnected last.
func (s *street) spoke(nick string) {
	i := slices.Index(s.order, nick)
	s.order = append(slices.Delete(s.order, i, i+1), nick)
}

// drop disconnects a person.
func (s *street) drop(nick string) {
	p := s.connected[nick]
	if p == nil {
		return
	}
	p.Close()
	delete(s.connected, nick)
	i := slices.Index(s.order, nick)
	s.order = slices.Delete(s.order, i, i+1)
}

// hangUp disconnects everybody.
func (s *street) hangUp() {
	for _, p := range s.connected {
		p.Close()
	}
}

// dial connects a user.
func (s *street) dial(ctx context.Context, user string) (*client.Client, error) {
	token, err := s.Token(user)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return client.Dial(ctx, client.Config{URL: s.URL, Token: token, App: "kith dev"})
}

func call(ctx context.Context, as *client.Client, method string, req, resp proto.Message) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if err := as.Call(ctx, method, req, resp); err != nil {
		return fmt.Errorf("%s: %w", method, err)
	}
	return nil
}
