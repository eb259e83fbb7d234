package push

// localWorkPerCore limits the recipients for which the server is queuing or composing a notification at the same time.
// On two cores, a page of receivers still shares one commit.
const localWorkPerCore = 64

// admit waits until the server can work on one more recipient, and returns a function that ends that work.
//
// Pushes share the actors and the query workers with users' requests. Without this limit, a few large groups put
// thousands of calls ahead of the next message. With it, a busy server's rounds fall behind instead, and each then covers
// more messages. The wait for a provider is not counted, so a slow provider holds back no other.
func (w *Worker) admit() (done func()) {
	select {
	case w.localWork <- struct{}{}:
		return func() { <-w.localWork }
	case <-w.group.Context().Done():
		return func() {}
	}
}
