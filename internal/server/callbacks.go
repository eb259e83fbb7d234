package server

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"kith.example/actors/cluster"
	"kith.example/actors/entity"
	"kith.example/actors/feature/platform/tenants"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/gateway/adminapi"
	"kith.example/internal/config"
	"kith.example/internal/outbound"
	"kith.example/internal/service/webhooks"
)

// callbackRPCs holds the calls to the leaders, which make all requests to callbacks.
type callbackRPCs struct {
	status func(entity.Tenant) (map[string]webhooks.CallbackStatus, error)
	replay func(webhooks.Replay) (struct{}, error)
}

func (n *Node) registerCallbackRPCs() {
	status := cluster.AtEachLeader(n.Host, "callback_status", func(h *host.Host, t entity.Tenant) (map[string]webhooks.CallbackStatus, error) {
		return n.Webhooks.CallbackStatus(h, t)
	})
	replay := cluster.AtEachLeader(n.Host, "callback_replay", func(h *host.Host, r webhooks.Replay) (struct{}, error) {
		return struct{}{}, n.Webhooks.ReplayCallbacks(h, r)
	})
	n.callbacks.status = func(t entity.Tenant) (map[string]webhooks.CallbackStatus, error) {
		sets, err := status(t)
		return webhooks.MergeCallbackStatus(sets), err
	}
	n.callbacks.replay = func(r webhooks.Replay) (struct{}, error) {
		_, err := replay(r)
		return struct{}{}, err
	}
}

// callbackApp returns a tenant's app key and the prefix of its file URLs. The public URL can depend on the
// listener's port, so it waits for the listener until ctx ends.
func (n *Node) callbackApp(ctx context.Context, number entity.Tenant) (appKey, filesURL string) {
	select {
	case <-n.Socket.Started():
	case <-ctx.Done():
		return "", ""
	}
	t := n.Tenants.Get(number)
	if t == nil {
		return "", ""
	}
	org, app := cmp.Or(t.Org, t.Name), cmp.Or(t.App, t.Name)
	return org + "#" + app, strings.TrimRight(n.PublicURL(t.Name), "/") + "/" + org + "/" + app + "/chatfiles/"
}

func (o Operator) addCallback(operator string, req adminapi.AddCallbackRequest) (added adminapi.CallbackCredentials, err error) {
	c := outbound.Callback{
		Kind: req.Kind, URL: req.URL, Secret: outbound.NewSecret(), Timeout: time.Duration(req.TimeoutMs) * time.Millisecond,
		OnFailure: req.OnFailure, Offline: req.Offline, InsecureURLs: req.InsecureURLs,
	}.WithDefaults()
	if err := c.Validate(); err != nil {
		return added, errInvalidCallback.With(err)
	}
	values := map[string]string{
		"kind": c.Kind, "url": c.URL, "secret": c.Secret, "timeout": config.DurationText(c.Timeout),
		"offline": strconv.FormatBool(c.Offline), "insecure_urls": strconv.FormatBool(c.InsecureURLs),
	}
	if c.Kind == outbound.PreSend {
		values["on_failure"] = c.OnFailure
	}
	err = o.changeCallbacks(operator, req.Tenant, "tenant.callback.add", func(row *pb.StoredTenant) error {
		free := slices.IndexFunc(outbound.CallbackIDs[:], func(id string) bool { return !slices.ContainsFunc(row.Settings, isOfCallback(id)) })
		if free < 0 {
			return errTooManyCallbacks.With(len(outbound.CallbackIDs))
		}
		added = adminapi.CallbackCredentials{ID: outbound.CallbackIDs[free], Secret: c.Secret}
		changes := map[string]string{}
		for key, value := range values {
			changes["callbacks."+added.ID+"."+key] = value
		}
		return o.changeSettings(row, changes)
	})
	return added, err
}

func (o Operator) removeCallback(operator string, req adminapi.CallbackRequest) (none struct{}, err error) {
	var tenant entity.Tenant
	err = o.changeCallbacks(operator, req.Tenant, "tenant.callback.remove", func(row *pb.StoredTenant) error {
		if !slices.ContainsFunc(row.Settings, isOfCallback(req.ID)) {
			return errCallbackNotFound
		}
		tenant = entity.Tenant(row.Number)
		row.Settings = slices.DeleteFunc(row.Settings, isOfCallback(req.ID))
		return o.checkTenantRow(row)
	})
	if err == nil { // Retrying without an endpoint discards the backlog.
		_, err = o.Host.PendingEvents(webhooks.CallbackConsumerName(req.ID), tenant, true)
	}
	return none, err
}

func isOfCallback(id string) func(*pb.TenantSetting) bool {
	return func(s *pb.TenantSetting) bool { return strings.HasPrefix(s.Key, "callbacks."+id+".") }
}

// changeCallbacks edits a tenant's row, and starts over if another command changed it in the meantime.
func (o Operator) changeCallbacks(operator, tenant, action string, edit func(*pb.StoredTenant) error) error {
	for attempt := range maxRegistryAttempts {
		row, err := o.tenantRow(tenant)
		if err == nil {
			err = edit(row)
		}
		if err == nil && attempt == 0 {
			err = o.auditTenant(operator, tenant, action)
		}
		if err == nil {
			err = o.changeRegistry("Tenants.Set", &pb.SetTenantRequest{Number: row.Number, Version: row.Version, Profile: row.Profile, Settings: row.Settings})
		}
		if !errors.Is(err, tenants.ErrChanged) {
			return err
		}
	}
	return tenants.ErrChanged
}

func (o Operator) listCallbacks(_ string, req adminapi.TenantRequest) (list adminapi.Callbacks, err error) {
	if err := o.Host.CatchUp(); err != nil {
		return list, err
	}
	t, err := o.tenantNamed(req.Tenant)
	if err != nil {
		return list, err
	}
	status, err := o.callbacks.status(t.Number)
	rules := settingsOf(t).Callbacks
	list.Callbacks = []adminapi.Callback{}
	for _, id := range slices.Sorted(maps.Keys(rules)) {
		list.Callbacks = append(list.Callbacks, describeCallback(id, rules[id].WithDefaults(), status[id]))
	}
	return list, err
}

func describeCallback(id string, rule outbound.Callback, status webhooks.CallbackStatus) adminapi.Callback {
	c := adminapi.Callback{
		ID: id, Kind: rule.Kind, TimeoutMs: rule.Timeout.Milliseconds(), OnFailure: rule.OnFailure, Offline: rule.Offline,
		InsecureURLs: rule.InsecureURLs, Deliveries: []adminapi.CallbackDelivery{},
	}
	c.URL, _, _ = strings.Cut(rule.URL, "?")
	for _, events := range status.Pending {
		c.Pending += events
	}
	for _, a := range status.Attempts {
		c.Deliveries = append(c.Deliveries, adminapi.CallbackDelivery{
			At: a.At.UTC(), Type: a.Type, MessageID: a.MessageID, Status: a.Status, Result: a.Result, Error: a.Error, TookMs: a.TookMs,
		})
	}
	return c
}

func (o Operator) retryCallbacks(_ string, req adminapi.TenantRequest) (struct{}, error) {
	t, err := o.tenantNamed(req.Tenant)
	if err != nil {
		return struct{}{}, err
	}
	return o.callbacks.replay(webhooks.Replay{Tenant: t.Number})
}
