package intrusion

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"net/netip"
	"os"
	"slices"
	"sync"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/storage/keyfile"
)

const (
	// maxKeys limits the server keys whose networks a node remembers. The least recently used key is forgotten first.
	maxKeys = 10_000
	// maxKeyNetworks limits the networks remembered for one key. The oldest is forgotten first.
	maxKeyNetworks = 32
	// savePause is the minimum time between two writes of the file.
	savePause = 10 * time.Second
)

// KeyUsed implements httpapi.KeyObserver. It learns a key's first network silently, and records an event for each
// further one. A key with an IP allowlist causes an event only if the allowlist rejects the request.
func (d *Detector) KeyUsed(tenant entity.Tenant, key *pb.ServerKey, from netip.Addr, allowed bool) {
	if !d.Watches(tenant) || !from.IsValid() {
		return
	}
	switch {
	case !allowed:
		d.Record(Event{Kind: KeyDenied, Tenant: tenant, Actor: "key " + key.Name, From: from})
	case len(key.Networks) == 0 && d.networks.add(key.Hash, networkOf(from), d.deps.Now()):
		d.Record(Event{Kind: KeyNewNetwork, Tenant: tenant, Actor: "key " + key.Name, From: from})
	}
}

// keyNetworks remembers the networks that each server key was used from. They are saved in a file, because otherwise
// the first request after each restart could come from anywhere.
type keyNetworks struct {
	path    string
	log     *slog.Logger
	changed chan struct{} // signals that the file needs saving

	mu   sync.Mutex           // guards keys
	keys map[uint64]keyRecord // by the first 8 bytes of the key's hash
}

// A keyRecord is what is known about one server key.
type keyRecord struct {
	// Networks is oldest first, and only ever appended to. Each is hashed with the key's whole hash, which the file lacks.
	Networks []uint64 `json:"networks"`
	UsedAt   int64    `json:"used_at"` // Unix seconds
}

func loadKeyNetworks(path string, log *slog.Logger) *keyNetworks {
	k := &keyNetworks{path: path, log: log, changed: make(chan struct{}, 1)}
	text, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(text, &k.keys)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("failed to load the networks of server keys; learning them again", "file", path, "error", err)
	}
	if err != nil || k.keys == nil {
		k.keys = map[uint64]keyRecord{}
	}
	return k
}

// add records a use of a key, and reports whether the key was used before, but only from other networks.
func (k *keyNetworks) add(keyHash []byte, network netip.Prefix, now time.Time) bool {
	id := binary.BigEndian.Uint64(keyHash)
	sum := sha256.Sum256(network.AppendTo(append(make([]byte, 0, 2*sha256.Size), keyHash...)))
	hash := binary.BigEndian.Uint64(sum[:])
	k.mu.Lock()
	defer k.mu.Unlock()
	record, known := k.keys[id]
	if !known && len(k.keys) >= maxKeys {
		k.evict()
	}
	isNew := !slices.Contains(record.Networks, hash)
	if isNew {
		record.Networks = append(record.Networks[max(0, len(record.Networks)+1-maxKeyNetworks):], hash)
		select {
		case k.changed <- struct{}{}:
		default:
		}
	}
	record.UsedAt = now.Unix()
	k.keys[id] = record
	return known && isNew
}

// evict forgets the least recently used key. The caller must hold k.mu.
func (k *keyNetworks) evict() {
	var oldest uint64
	for id, record := range k.keys {
		if other, ok := k.keys[oldest]; !ok || record.UsedAt < other.UsedAt {
			oldest = id
		}
	}
	delete(k.keys, oldest)
}

// saveChanges writes the file after each change, until stop is closed.
func (k *keyNetworks) saveChanges(stop <-chan struct{}) {
	for {
		select {
		case <-k.changed:
			k.save()
		case <-stop:
			if len(k.changed) > 0 {
				k.save()
			}
			return
		}
		select {
		case <-time.After(savePause):
		case <-stop:
		}
	}
}

func (k *keyNetworks) save() {
	k.mu.Lock()
	keys := maps.Clone(k.keys)
	k.mu.Unlock()
	text, err := json.Marshal(keys)
	if err == nil {
		err = keyfile.Replace(k.path, text)
	}
	if err != nil {
		k.log.Warn("failed to save the networks of server keys", "error", err)
	}
}
