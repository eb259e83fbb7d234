package tenantadmin

import (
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
	"kith.example/internal/tenantconf"
)

// CallbackRPCs holds the calls to the leaders, which make all requests to callbacks.
type CallbackRPCs struct {
	Status func(entity.Tenant) (map[string]webhooks.CallbackStatus, error)
	Replay func(webhooks.Replay) (struct{}, error)
}

func (a *Admin) registerCallbackRPCs() {
	status := cluster.AtEachLeader(a.Host, callbackStatusMethod, func(h *host.Host, t entity.Tenant) (map[string]webhooks.CallbackStatus, error) {
		return a.Webhooks.CallbackStatus(h, t)
	})
	replay := cluster.AtEachLeader(a.Host, replayCallbacksMethod, func(h *host.Host, r webhooks.Replay) (struct{}, error) {
		return struct{}{}, a.Webhooks.ReplayCallbacks(h, r)
	})
	a.Callbacks.Status = func(t entity.Tenant) (map[string]webhooks.CallbackStatus, error) {
		sets, err := status(t)
		return webhooks.MergeCallbackStatus(sets), err
	}
	a.Callbacks.Replay = func(r webhooks.Replay) (struct{}, error) {
		_, err := replay(r)
		return struct{}{}, err
	}
}

func (a *Admin) addCallback(operator string, req adminapi.AddCallbackRequest) (added adminapi.CallbackCredentials, err error) {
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
	err = a.changeCallbacks(operator, req.Tenant, "tenant.callback.add", func(row *pb.StoredTenant) error {
		free := slices.IndexFunc(outbound.CallbackIDs[:], func(id string) bool { return !slices.ContainsFunc(row.Settings, isOfCallback(id)) })
		if free < 0 {
			return errTooManyCallbacks.With(len(outbound.CallbackIDs))
		}
		added = adminapi.CallbackCredentials{ID: outbound.CallbackIDs[free], Secret: c.Secret}
		changes := map[string]string{}
		for key, value := range values {
			changes["callbacks."+added.ID+"."+key] = value
		}
		return a.changeSettings(row, changes)
	})
	return added, err
}

func (a *Admin) removeCallback(operator string, req adminapi.CallbackRequest) (none struct{}, err error) {
	var tenant entity.Tenant
	err = a.changeCallbacks(operator, req.Tenant, "tenant.callback.remove", func(row *pb.StoredTenant) error {
		if !slices.ContainsFunc(row.Settings, isOfCallback(req.ID)) {
			return errCallbackNotFound
		}
		tenant = entity.Tenant(row.Number)
		row.Settings = slices.DeleteFunc(row.Settings, isOfCallback(req.ID))
		return a.checkTenantRow(row)
	})
	if err == nil { // Retrying without an endpoint discards the backlog.
		_, err = a.Host.PendingEvents(webhooks.CallbackConsumerName(req.ID), tenant, true)
	}
	return none, err
}

func isOfCallback(id string) func(*pb.TenantSetting) bool {
	return func(s *pb.TenantSetting) bool { return strings.HasPrefix(s.Key, "callbacks."+id+".") }
}

// changeCallbacks edits a tenant's row, and starts over if another command changed it in the meantime.
func (a *Admin) changeCallbacks(operator, tenant, action string, edit func(*pb.StoredTenant) error) error {
	if _, configured := a.Config.Tenants[tenant]; configured {
		return errCallbacksAreConfigured.With(tenant, "[tenants."+tenant+".callbacks.1]")
	}
	for attempt := range maxRegistryAttempts {
		row, err := a.tenantRow(tenant)
		if err == nil {
			err = edit(row)
		}
		if err == nil && attempt == 0 {
			err = a.auditTenant(operator, tenant, action)
		}
		if err == nil {
			err = a.changeRegistry("Tenants.Set", &pb.SetTenantRequest{Number: row.Number, Version: row.Version, Profile: row.Profile, Settings: row.Settings})
		}
		if !errors.Is(err, tenants.ErrChanged) {
			return err
		}
	}
	return tenants.ErrChanged
}

func (a *Admin) listCallbacks(_ string, req adminapi.TenantRequest) (list adminapi.Callbacks, err error) {
	if err := a.Host.CatchUp(); err != nil {
		return list, err
	}
	t, err := adminapi.FindTenant(a.Tenants, req.Tenant)
	if err != nil {
		return list, err
	}
	status, err := a.Callbacks.Status(t.Number)
	rules := tenantconf.Of(t).Callbacks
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

func (a *Admin) retryCallbacks(_ string, req adminapi.TenantRequest) (struct{}, error) {
	t, err := adminapi.FindTenant(a.Tenants, req.Tenant)
	if err != nil {
		return struct{}{}, err
	}
	return a.Callbacks.Replay(webhooks.Replay{Tenant: t.Number})
}
