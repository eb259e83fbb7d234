package session

// NeedsFrequentTicks reports whether the hub has rooms, card subscriptions or scheduled presence reports. Otherwise, one
// Tick per second is enough, because presence reports are scheduled seconds ahead.
func (h *Hub) NeedsFrequentTicks() bool {
	if h.cards.count.Load() > 0 || h.presence.due.Load() != 0 {
		return true
	}
	h.rooms.mu.RLock()
	defer h.rooms.mu.RUnlock()
	return len(h.rooms.of) > 0
}

// NotifyPeriodicWork makes the hub send to c, without blocking, when it gets its first room or card subscription.
func (h *Hub) NotifyPeriodicWork(c chan<- struct{}) {
	h.rooms.mu.Lock()
	h.rooms.added = c
	h.rooms.mu.Unlock()
	h.cards.mu.Lock()
	h.cards.added = c
	h.cards.mu.Unlock()
}

// A notifier wakes a goroutine. A nil notifier does nothing.
type notifier chan<- struct{}

func (n notifier) notify() {
	select {
	case n <- struct{}{}:
	default:
	}
}
