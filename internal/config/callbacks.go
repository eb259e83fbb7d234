package config

import (
	"maps"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/feature/platform/webhooks"
	"kith.example/internal/legal/processors"
	"kith.example/internal/outbound"
)

// callbacksProcessor is the processor ID that labels all of a tenant's callbacks. It is valid without any
// callback, because a server with a region needs the label first.
const callbacksProcessor = "callbacks"

// ApplyChecks sets the policy keys that follow from the tenant's webhook and callbacks.
func (t *Tenant) ApplyChecks() {
	checked, required := t.Webhook.Checks()
	for _, c := range t.Callbacks {
		if c.Kind == outbound.PreSend {
			checked = true
			required = required || c.Required()
		}
	}
	conversation.CheckEnabled.Set(&t.Policy, checked)
	webhooks.CheckRequired.Set(&t.Policy, required)
}

func (t *Tenant) checkCallbacks(k *checker, key string) {
	for _, id := range slices.Sorted(maps.Keys(t.Callbacks)) {
		k.lines(key+".callbacks."+id+".", t.Callbacks[id].Validate())
		if !slices.Contains(outbound.CallbackIDs[:], id) {
			k.refuse("%s.callbacks.%s is not a callback ID; use 1 to %d", key, id, len(outbound.CallbackIDs))
		}
	}
}

// callbackUse returns how a callback is described to users.
func (t *Tenant) callbackUse(id string) *processors.Use {
	if t.Callbacks[id].Kind == outbound.PreSend {
		return processors.Checker
	}
	return processors.Callback
}
