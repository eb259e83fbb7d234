package device

import "kith.example/sdk/go/api"

const (
	// oneTimeKeys is how many keys the device keeps on the server. It is half of what an Olm account holds, so
	// that claimed keys stay usable until their first message arrives.
	oneTimeKeys = 50
	// minFallbackAge delays the replacement of a claimed fallback key, because an Olm account holds only two.
	minFallbackAge = hour
)

// A prekey is a signed one-time key or fallback key.
type prekey struct {
	ID  string
	Key string
}

// register publishes the address, and as many prekeys as the server lacks.
func (d *Device) register(isKnown bool) error {
	if !isKnown {
		if err := d.generatePrekeys(0, d.account().Fallback != nil); err != nil {
			return err
		}
	}
	resp, err := d.publish(!isKnown)
	if err != nil {
		return err
	}
	return d.replenishKeys(resp.OneTimeKeys, resp.HasFallbackKey)
}

// replenishKeys publishes new prekeys if the server is low on them.
func (d *Device) replenishKeys(unclaimed uint32, hasFallback bool) error {
	keepsFallback := hasFallback || d.now()-d.account().FallbackAt < minFallbackAge
	if unclaimed > oneTimeKeys/2 && keepsFallback {
		return nil
	}
	if err := d.generatePrekeys(unclaimed, keepsFallback); err != nil {
		return err
	}
	_, err := d.publish(false)
	return err
}

// generatePrekeys adds no keys of a kind that has unpublished ones, so that a retry sends the same keys.
func (d *Device) generatePrekeys(unclaimed uint32, keepsFallback bool) error {
	a := d.account()
	oneTime, fallback := a.Olm.Unpublished()
	if !keepsFallback && len(fallback) == 0 {
		if err := a.Olm.GenerateFallbackKey(); err != nil {
			return err
		}
		a.FallbackAt = d.now()
	}
	if len(oneTime) > 0 {
		return nil
	}
	return a.Olm.GenerateOneTimeKeys(int(oneTimeKeys - min(unclaimed, oneTimeKeys)))
}

// publish sends the unpublished prekeys. withFallback also sends a fallback key that was published before.
func (d *Device) publish(withFallback bool) (*api.PublishKeysResponse, error) {
	a := d.account()
	req := &api.PublishKeysRequest{Address: d.self.Address, MasterKey: a.Identity.Master, DeviceKeys: a.DeviceKeys, Muted: d.mutedChats()}
	oneTime, fallback := a.Olm.Unpublished()
	for name, key := range oneTime {
		signed, err := d.signPrekey(name, map[string]any{"key": key})
		if err != nil {
			return nil, err
		}
		req.OneTimeKeys = append(req.OneTimeKeys, &api.Prekey{Id: signed.ID, Key: signed.Key})
	}
	for name, key := range fallback {
		signed, err := d.signPrekey(name, map[string]any{"key": key, "fallback": true})
		if err != nil {
			return nil, err
		}
		a.Fallback = &signed
		withFallback = true
	}
	if withFallback && a.Fallback != nil {
		req.FallbackKey = &api.Prekey{Id: a.Fallback.ID, Key: a.Fallback.Key}
	}
	resp := &api.PublishKeysResponse{}
	if err := d.call("Keys.Publish", req, resp); err != nil {
		d.needsAccount = d.needsAccount || hasReason(err, "identity_changed")
		return nil, err
	}
	a.Olm.MarkPublished()
	return resp, nil
}

func (d *Device) signPrekey(name string, object map[string]any) (prekey, error) {
	signed, err := sign(d.user, object, map[string]signer{d.self.Address: d.account().Olm})
	return prekey{"signed_curve25519:" + name, signed}, err
}
