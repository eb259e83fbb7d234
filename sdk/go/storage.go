package kith

import (
	"strings"
	"sync"
)

// Storage is a key-value store for one client. Implementations must be safe for concurrent use.
//
// If a Storage has the methods Corruption and Purge, the client uses them as described for [FileStorage].
type Storage interface {
	// Read returns the entries whose keys start with prefix. The caller does not modify the values.
	Read(prefix string) (map[string][]byte, error)
	// Write applies all changes or none, and returns when they are durable. A nil value deletes its key.
	Write(changes map[string][]byte) error
}

// MemoryStorage is a [Storage] that is lost when the program exits. The zero value is empty and ready to use.
type MemoryStorage struct {
	mu     sync.Mutex // guards values
	values map[string][]byte
}

// Read implements [Storage].
func (s *MemoryStorage) Read(prefix string) (map[string][]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	found := map[string][]byte{}
	for key, value := range s.values {
		if strings.HasPrefix(key, prefix) {
			found[key] = value
		}
	}
	return found, nil
}

// Write implements [Storage].
func (s *MemoryStorage) Write(changes map[string][]byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.values == nil {
		s.values = map[string][]byte{}
	}
	for key, value := range changes {
		s.values[key] = value
		if value == nil {
			delete(s.values, key)
		}
	}
	return nil
}
