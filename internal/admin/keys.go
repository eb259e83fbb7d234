package admin

import (
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/adminapi"
	"kith.example/gateway/auth"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
	"kith.example/internal/hostcall"
)

// Keys implements adminapi.Admin.
func (o *Operator) Keys(operator string, req adminapi.KeysRequest) (all adminapi.Keys, err error) {
	t, err := adminapi.FindTenant(o.Tenants, req.Tenant)
	if err != nil {
		return all, err
	}
	keys := entity.TenantRef(t.Number)
	server := entity.Caller{Tenant: t.Number}
	if req.Create != "" {
		var key *pb.ServerKey
		if key, err = o.describeKey(req); err == nil {
			err = o.Audit.RecordIn(t.Number, adminapi.OperatorAction{
				Operator: operator,
				Action:   "key.create",
				Detail:   req.Create + ": " + strings.Join(shownKey(key).Scopes, ", "),
			})
		}
		if err == nil {
			all.Key, key.Hash = auth.NewServerKey(t.Name)
			_, err = hostcall.On(o.Host, keys, server, "ServerKeys.Create", &pb.CreateKeyRequest{Key: key})
		}
	} else if req.Revoke != "" {
		if err := o.Audit.RecordIn(t.Number, adminapi.OperatorAction{Operator: operator, Action: "key.revoke", Detail: req.Revoke}); err != nil {
			return all, err
		}
		_, err = hostcall.On(o.Host, keys, server, "ServerKeys.Revoke", &pb.RevokeKeyRequest{Name: req.Revoke, Seconds: req.Seconds})
	}
	if err != nil {
		return adminapi.Keys{}, err
	}
	list, err := hostcall.On(o.Host, keys, server, "ServerKeys.List", &pb.ListKeysRequest{})
	if err != nil {
		return adminapi.Keys{}, err
	}
	all.Keys = []adminapi.Key{}
	for _, k := range list.(*pb.ListKeysResponse).Keys {
		all.Keys = append(all.Keys, shownKey(k))
	}
	return all, nil
}

func (o *Operator) describeKey(req adminapi.KeysRequest) (*pb.ServerKey, error) {
	key := &pb.ServerKey{Name: req.Create, Networks: req.From}
	if _, err := ratelimit.ParseProxies(req.From); err != nil {
		return nil, adminapi.ErrInvalidArgument.With(err)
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
