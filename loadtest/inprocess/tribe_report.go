package inprocess

import "kith/loadtest/result"

// A TribeReport is the result of a load of a tribe. A missing frame, too many of them, or somebody who stays in a thread
// after a ban ends the load. CPU times are those of the whole process, in µs.
type TribeReport struct {
	CPUPerJoin    float64 `json:"server_cpu_us_per_join"`    // of a new user
	CPUPerSession float64 `json:"server_cpu_us_per_session"` // to connect, and to subscribe three times

	Message       SendingReport `json:"message"` // in a group of those who are online
	Post          SendingReport `json:"post"`
	CPUPerComment float64       `json:"server_cpu_us_per_comment"` // while nobody is online

	Comments     int     `json:"comments"` // in the busy thread
	Seconds      float64 `json:"seconds"`  // until its last signal
	Cores        float64 `json:"cores"`    // that the server has used meanwhile
	FewestFrames int64   `json:"fewest_frames_of_a_reader"`
	MostFrames   int64   `json:"most_frames_of_a_reader"`

	PostsPage    PageReport `json:"page_of_posts"`
	CommentsPage PageReport `json:"page_of_comments"`

	// The feed of somebody in feedPlaces places.
	FeedPage  PageReport `json:"first_page_of_feed"`
	LaterPage PageReport `json:"later_page_of_feed"` // when all places have newer posts
	FoundPage PageReport `json:"page_of_discovery"`

	// From the call until the person's session has lost the thread.
	BanMs   float64 `json:"ban_ms"`
	LeaveMs float64 `json:"leave_ms"`
	BlockMs float64 `json:"block_ms"`
}

// A SendingReport says what a message or a post costs.
type SendingReport struct {
	CPU            float64 `json:"server_cpu_us"` // while nobody is online
	CPUPerReceiver float64 `json:"server_cpu_us_per_receiver"`
}

// A PageReport is about pages of a list.
type PageReport struct {
	Items int     `json:"items"`
	CPU   float64 `json:"server_cpu_us"`
	P50Ms float64 `json:"p50_ms"`
	P99Ms float64 `json:"p99_ms"`
}

// costs adds what a page costs.
func (p PageReport) costs(all *result.Figures, name, row string) {
	all.Row(row, result.CPU(name+"_cpu", "CPU", p.CPU), result.Cost(name+"_p50", "p50", p.P50Ms, result.Milliseconds), result.Cost(name+"_p99", "p99", p.P99Ms, result.Milliseconds))
}

// outGoalMillis is how long somebody may keep a thread that is no longer theirs.
const outGoalMillis = 1000

// Checked implements loadtest.Details.
func (*TribeReport) Checked() string {
	return "No reader missed a post, or kept the thread after a ban, a block or leaving."
}

// Figures implements loadtest.Details.
func (r *TribeReport) Figures(all *result.Figures) {
	page := func(name, row string, p PageReport) {
		p.costs(all, name, row)
		all.Row(row, result.Count(name+"_items", "items", p.Items))
	}
	out := func(name, label string, ms float64) result.Figure {
		return result.Cost(name, label, ms, result.Milliseconds).WithGoal(outGoalMillis)
	}
	all.Row("joining", result.CPU("cpu_per_join", "CPU per person", r.CPUPerJoin))
	all.Row("coming online", result.CPU("cpu_per_session", "CPU per person, with three subscriptions", r.CPUPerSession))
	all.Row("message in a group", result.CPU("cpu_per_message", "CPU", r.Message.CPU), result.CPU("cpu_per_delivery", "for each receiver", r.Message.CPUPerReceiver))
	all.Row("post", result.CPU("cpu_per_post", "CPU", r.Post.CPU).AsHeadline("CPU per post"), result.CPU("cpu_per_post_receiver", "for each receiver", r.Post.CPUPerReceiver).AsHeadline("CPU per receiver"))
	all.Row("times the message", result.Ratio("post_to_message", "", r.Post.CPU, r.Message.CPU),
		result.Ratio("post_receiver_to_message", "for each receiver", r.Post.CPUPerReceiver, r.Message.CPUPerReceiver).WithGoal(1))
	all.Row("comment", result.CPU("cpu_per_comment", "CPU", r.CPUPerComment).AsHeadline("CPU per comment"))
	all.Row("busy thread", result.Count("comments", "comments", r.Comments), result.Fact("thread_time", "in", r.Seconds, result.Seconds),
		result.Cost("thread_cpu", "CPU", r.Cores, result.Cores))
	all.Row("frames for each reader", result.Count("fewest_frames", "from", r.FewestFrames), result.Count("most_frames", "to", r.MostFrames),
		result.Cost("frame_rate", "at most", float64(r.MostFrames)/r.Seconds, result.PerSecond).WithGoal(1))
	page("posts", "page of posts", r.PostsPage)
	page("comments", "page of comments", r.CommentsPage)
	page("feed", "feed of 300 places", r.FeedPage)
	page("later_feed", "a later page of it", r.LaterPage)
	page("discovery", "page of discovery", r.FoundPage)
	all.Row("out of the thread after", out("out_banned", "banned", r.BanMs), out("out_left", "left", r.LeaveMs), out("out_blocked", "blocked", r.BlockMs))
}
