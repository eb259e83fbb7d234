package server

import (
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/adminapi"
	"kith.example/gateway/auth"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
)

// An Operator executes operator commands on a node. It implements adminapi.Admin.
type Operator struct{ *Node }

// DeadLetters implements adminapi.Admin.
func (o Operator) DeadLetters(limit int) ([]entity.DeadLetter, int, error) {
	return o.Host.DeadLetters(limit)
}

// ReplayDeadLetters implements adminapi.Admin.
func (o Operator) ReplayDeadLetters() (int, error) {
	n, err := o.Host.ReplayDeadLetters()
	if err == nil {
		o.Log.Info("replaying dead letters", "letters", n)
	}
	return n, err
}

// Clock implements adminapi.Admin.
func (o Operator) Clock() adminapi.Clock {
	return adminapi.Clock{Time: o.Host.Now().UTC(), Machine: time.Now().UTC(), Followed: o.Host.ClockOffset() == 0}
}

// AcceptClock implements adminapi.Admin.
func (o Operator) AcceptClock() (adminapi.Clock, error) {
	err := o.Host.AcceptClock()
	return o.Clock(), err
}

// Person validates a tenant name and user ID, and returns the Caller for that user.
func (o Operator) Person(tenant, user string) (who entity.Caller, err error) {
	number, ok := o.Host.Tenant(tenant)
	if !ok {
		return who, errTenantNotConfigured.With(tenant)
	}
	if !entity.ValidUserID(user) {
		return who, entity.ErrInvalidUserID.With("user")
	}
	return entity.UserCaller(number, user, ""), nil
}

// noMark is the operator-facing name of MARK_UNSPECIFIED.
const noMark = "none"

// Mark implements adminapi.Admin.
func (o Operator) Mark(req adminapi.MarkRequest) (before string, err error) {
	t, err := o.tenantNamed(req.Tenant)
	if err != nil {
		return "", err
	}
	mark, ok := pb.Mark_value[strings.ToUpper(req.Mark)]
	if !ok && req.Mark != noMark {
		return "", errUnknownMark.With(req.Mark)
	}
	who := entity.UserCaller(t.Number, req.User, "")
	reply, err := o.CallAs(who, "Marks.Set", &pb.SetMarkRequest{UserId: req.User, Mark: pb.Mark(mark), Reason: req.Reason})
	if err != nil {
		return "", err
	}
	if was := reply.(*pb.SetMarkResponse).Before; was != pb.Mark_MARK_UNSPECIFIED {
		return strings.ToLower(was.String()), nil
	}
	return noMark, nil
}

// Keys implements adminapi.Admin.
func (o Operator) Keys(operator string, req adminapi.KeysRequest) (all adminapi.Keys, err error) {
	t, err := o.tenantNamed(req.Tenant)
	if err != nil {
		return all, err
	}
	keys := entity.TenantRef(t.Number)
	server := entity.Caller{Tenant: t.Number}
	if req.Create != "" {
		var key *pb.ServerKey
		if key, err = o.describeKey(req); err == nil {
			err = o.record(t.Number, adminapi.OperatorAction{
				Operator: operator,
				Action:   "key.create",
				Detail:   req.Create + ": " + strings.Join(shownKey(key).Scopes, ", "),
			})
		}
		if err == nil {
			all.Key, key.Hash = auth.NewServerKey(t.Name)
			_, err = o.CallOn(keys, server, "ServerKeys.Create", &pb.CreateKeyRequest{Key: key})
		}
	} else if req.Revoke != "" {
		if err := o.record(t.Number, adminapi.OperatorAction{Operator: operator, Action: "key.revoke", Detail: req.Revoke}); err != nil {
			return all, err
		}
		_, err = o.CallOn(keys, server, "ServerKeys.Revoke", &pb.RevokeKeyRequest{Name: req.Revoke, Seconds: req.Seconds})
	}
	if err != nil {
		return adminapi.Keys{}, err
	}
	list, err := o.CallOn(keys, server, "ServerKeys.List", &pb.ListKeysRequest{})
	if err != nil {
		return adminapi.Keys{}, err
	}
	all.Keys = []adminapi.Key{}
	for _, k := range list.(*pb.ListKeysResponse).Keys {
		all.Keys = append(all.Keys, shownKey(k))
	}
	return all, nil
}

func (o Operator) describeKey(req adminapi.KeysRequest) (*pb.ServerKey, error) {
	key := &pb.ServerKey{Name: req.Create, Networks: req.From}
	if _, err := ratelimit.ParseProxies(req.From); err != nil {
		return nil, errInvalidOperatorArgument.With(err)
	}
	for _, name := range req.Scopes {
		scope := pb.Op_Scope(pb.Op_Scope_value[strings.ToUpper(name)])
		if scope == pb.Op_SCOPE_UNSPECIFIED {
			return nil, errUnknownKeyScope.With(name)
		}
		key.Scopes = append(key.Scopes, scope)
	}
	if req.Seconds != 0 {
		key.Until = o.Host.Now().Add(time.Duration(req.Seconds) * time.Second).UnixMilli()
	}
	return key, nil
}

func shownKey(k *pb.ServerKey) adminapi.Key {
	shown := adminapi.Key{Name: k.Name, From: k.Networks, Created: time.UnixMilli(k.CreatedAt).UTC()}
	if k.Until != 0 {
		shown.Until = time.UnixMilli(k.Until).UTC()
	}
	for _, scope := range k.Scopes {
		shown.Scopes = append(shown.Scopes, httpapi.ScopeName(scope))
	}
	return shown
}
