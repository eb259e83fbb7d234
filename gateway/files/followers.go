package files

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

const (
	// maxChores bounds the events that each follower handles at once. 16: one for each shelf.
	maxChores = 16
	// scanTimeout bounds one question to a scanner. One that needs longer answers without a verdict.
	scanTimeout = 10 * time.Second
)

// A Follower handles one kind of event. It implements host.Follower.
type Follower struct {
	depot  *Depot
	handle func(entity.Entry) error
	places chan struct{}
}

// Followers returns the followers of the feature files, by name.
func (d *Depot) Followers() map[string]*Follower {
	return map[string]*Follower{
		"files": {d, d.discard, make(chan struct{}, maxChores)},
		"scans": {d, d.scan, make(chan struct{}, maxChores)},
	}
}

// Wants implements host.Follower.
func (*Follower) Wants(entity.Tenant) bool { return true }

// Handle implements host.Follower. The host has one event at a time for each entity.
func (f *Follower) Handle(e entity.Entry, done func(error)) {
	d := f.depot
	d.locks.mu.Lock()
	defer d.locks.mu.Unlock()
	if d.ctx.Err() != nil {
		go done(errStopping) // It ends when done returns.
		return
	}
	d.chores.Go(func() { done(f.run(e)) }) // It ends with Stop at the latest.
}

func (f *Follower) run(e entity.Entry) error {
	select {
	case <-f.depot.ctx.Done():
		return errStopping
	case <-f.depot.serving:
	}
	f.places <- struct{}{}
	defer func() { <-f.places }()
	if f.depot.ctx.Err() != nil {
		return errStopping
	}
	return f.handle(e)
}

// about returns a call of the server itself to the entity of an event.
func (d *Depot) about(e entity.Entry, method string, req entity.Message) *entity.Call {
	return &entity.Call{Method: d.Registry.ByName(method), To: e.Ref, Caller: entity.Caller{Tenant: e.Ref.Tenant}, Req: req}
}

// discard deletes the object of an ObjectDiscarded.
func (d *Depot) discard(e entity.Entry) error {
	found, err := await[*pb.DiscardedResponse](d, d.about(e, "Files.Discarded", &pb.DiscardedRequest{Seq: e.Seq}))
	if err != nil || found.Object == "" {
		return err
	}
	return d.delete(Name(e.Ref.Tenant, found.Object))
}

// Keeping calls do, and deletes no object until it returns. Its context ends with Stop.
func (d *Depot) Keeping(do func(context.Context) error) error {
	d.keeping.Lock()
	defer d.keeping.Unlock()
	return do(d.ctx)
}

// delete deletes an object, and what is left of its upload.
func (d *Depot) delete(name string) error {
	d.keeping.RLock()
	defer d.keeping.RUnlock()
	_, release, err := d.locks.take(d.ctx, name)
	if err != nil {
		return err
	}
	defer release()
	err = errors.Join(remove(d.partial(name)), remove(d.partial(name)+cleaned), syncDir(d.Dir), d.Store.Delete(d.ctx, name))
	if err = d.stored(err); err == nil {
		d.metrics.deleted.Inc()
	}
	return err
}

// A scanRequest is what a scanner gets, in the format of Standard Webhooks.
type scanRequest struct {
	Type      string    `json:"type"`
	Timestamp time.Time `json:"timestamp"`
	Data      scanData  `json:"data"`
}

type scanData struct {
	Tenant string `json:"tenant"`
	UserID string `json:"user_id"`
	Ref    string `json:"ref"`
	Name   string `json:"name"`
	Mime   string `json:"mime"`
	Bytes  uint64 `json:"bytes"`
	URL    string `json:"url"`
}

// scan asks the tenant's scanner about a file.
func (d *Depot) scan(e entity.Entry) error {
	waits, err := await[*pb.UnscannedResponse](d, d.about(e, "Files.Unscanned", &pb.UnscannedRequest{Seq: e.Seq}))
	if err != nil || waits.File == nil {
		return err
	}
	f, owner := waits.File, entity.Caller{Tenant: e.Ref.Tenant, User: waits.UserId, Number: e.Ref.ID}
	refused, err := d.verdict(owner.Tenant, scanRequest{"file.scan", time.UnixMilli(f.At).UTC(), scanData{
		UserID: owner.User, Ref: f.Ref, Name: f.Name, Mime: f.Mime, Bytes: f.Bytes, URL: d.link(owner, f.Ref),
	}})
	if err != nil {
		return d.metrics.problem(scannerDown, err)
	}
	if refused {
		d.metrics.count(scanRefused)
	}
	_, err = await[*pb.JudgeFileResponse](d, d.about(e, "Files.Judge", &pb.JudgeFileRequest{Ref: f.Ref, Refused: refused}))
	return err
}

func (d *Depot) verdict(t entity.Tenant, req scanRequest) (refused bool, err error) {
	for name := range d.Scanners {
		if number, _ := d.node.Tenant(name); number == t {
			req.Data.Tenant = name
		}
	}
	body, err := json.Marshal(req)
	if err != nil {
		return false, err
	}
	ctx, cancel := context.WithTimeout(d.ctx, scanTimeout)
	defer cancel()
	answer, err := d.Post(ctx, d.Scanners[req.Data.Tenant].webhook(), req.Data.Ref, body)
	if err != nil {
		return false, fmt.Errorf("ask the scanner: %w", err)
	}
	var verdict struct{ Refused *bool }
	if json.Unmarshal(answer, &verdict) != nil || verdict.Refused == nil {
		return false, errors.New(`the scanner has not answered {"refused": true} or {"refused": false} yet`)
	}
	return *verdict.Refused, nil
}
