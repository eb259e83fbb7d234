package importer

import (
	"context"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
	"kith.example/gateway/auth"
)

// IsUsername reports whether a user in Options is given as "@username", instead of by ID.
func IsUsername(user string) bool { return strings.HasPrefix(user, "@") }

// ResolveUsernames replaces each "@username" in opts.Owner and opts.Users with its user's ID. It fails with a
// *transport.Error if a username does not exist.
func ResolveUsernames(ctx context.Context, opts *Options) (err error) {
	s := newServer(opts.URL, opts.Key)
	defer s.client.CloseIdleConnections()
	if opts.Owner, err = s.userID(ctx, opts.Owner); err != nil {
		return err
	}
	for author, user := range opts.Users {
		if opts.Users[author], err = s.userID(ctx, user); err != nil {
			return err
		}
	}
	return nil
}

func (s *server) userID(ctx context.Context, user string) (string, error) {
	if !IsUsername(user) {
		return user, nil
	}
	var found pb.FindNameResponse
	if err := s.call(ctx, "Profiles.Find", &pb.FindNameRequest{Username: user[1:]}, &found); err != nil {
		return "", fmt.Errorf("look up %s: %w", user, err)
	}
	return found.UserId, nil
}

// HasBuiltInSignIn reports whether the users of the key's tenant sign in with Kith's own accounts.
func HasBuiltInSignIn(ctx context.Context, opts Options) (bool, error) {
	s := newServer(opts.URL, "")
	defer s.client.CloseIdleConnections()
	tenant, _, _ := auth.ParseServerKey(opts.Key)
	var methods pb.SignInMethodsResponse
	err := s.call(ctx, "SignIn.Methods", &pb.SignInMethodsRequest{Tenant: tenant}, &methods)
	return proto.Size(&methods) > 0, err
}
