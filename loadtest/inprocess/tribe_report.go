package inprocess

import "kith.example/loadtest/result"

// A TribeReport holds the results of the tribe workload. CPU times are in µs and cover the whole process.
type TribeReport struct {
	CPUPerJoin    float64 `json:"server_cpu_us_per_join"`    // includes user creation
	CPUPerSession float64 `json:"server_cpu_us_per_session"` // one connect and three subscribes

	Message       SendingReport `json:"message"` // baseline: a group of the online members
	Post          SendingReport `json:"post"`
	CPUPerComment float64       `json:"server_cpu_us_per_comment"` // with no members online

	Comments     int     `json:"comments"` // in the busy thread
	Seconds      float64 `json:"seconds"`  // duration of the busy thread
	Cores        float64 `json:"cores"`    // mean CPU usage during the busy thread
	FewestFrames int64   `json:"fewest_frames_of_a_reader"`
	MostFrames   int64   `json:"most_frames_of_a_reader"`

	PostsPage    PageReport `json:"page_of_posts"`
	CommentsPage PageReport `json:"page_of_comments"`

	// The feed of a user with feedPlaces sources.
	FeedPage  PageReport `json:"first_page_of_feed"`
	LaterPage PageReport `json:"later_page_of_feed"` // every source has posts newer than the cursor
	FoundPage PageReport `json:"page_of_discovery"`

	// Time from the call until the user is unsubscribed from the thread.
	BanMs   float64 `json:"ban_ms"`
	LeaveMs float64 `json:"leave_ms"`
	BlockMs float64 `json:"block_ms"`
}

// A SendingReport holds the CPU cost of a message or post.
type SendingReport struct {
	CPU            float64 `json:"server_cpu_us"` // with no members online
	CPUPerReceiver float64 `json:"server_cpu_us_per_receiver"`
}

// A PageReport holds the size, CPU cost and latency of one page of a list.
type PageReport struct {
	Items int     `json:"items"`
	CPU   float64 `json:"server_cpu_us"`
	P50Ms float64 `json:"p50_ms"`
	P99Ms float64 `json:"p99_ms"`
}

// costs adds the page's CPU and latency metrics to all.
func (p PageReport) costs(all *result.Figures, name, row string) {
	all.Row(row,
		result.CPU(name+"_cpu", "CPU", p.CPU),
		result.Cost(name+"_p50", "p50", p.P50Ms, result.Milliseconds),
		result.Cost(name+"_p99", "p99", p.P99Ms, result.Milliseconds))
}

// outGoalMillis is the target time to unsubscribe a user who has lost access to a thread.
const outGoalMillis = 1000

// Checked implements loadtest.Details.
func (*TribeReport) Checked() string {
	return "Every reader received every post, and lost access to the thread after a ban, a block or leaving."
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
	all.Row("joining", result.CPU("cpu_per_join", "CPU per user", r.CPUPerJoin))
	all.Row("connecting", result.CPU("cpu_per_session", "CPU per user with 3 subscriptions", r.CPUPerSession))
	all.Row("group message", result.CPU("cpu_per_message", "CPU", r.Message.CPU), result.CPU("cpu_per_delivery", "per recipient", r.Message.CPUPerReceiver))
	all.Row("post",
		result.CPU("cpu_per_post", "CPU", r.Post.CPU).AsHeadline("CPU per post"),
		result.CPU("cpu_per_post_receiver", "per recipient", r.Post.CPUPerReceiver).AsHeadline("CPU per recipient"))
	all.Row("post relative to message", result.Ratio("post_to_message", "", r.Post.CPU, r.Message.CPU),
		result.Ratio("post_receiver_to_message", "per recipient", r.Post.CPUPerReceiver, r.Message.CPUPerReceiver).WithGoal(1))
	all.Row("comment", result.CPU("cpu_per_comment", "CPU", r.CPUPerComment).AsHeadline("CPU per comment"))
	all.Row("busy thread", result.Count("comments", "comments", r.Comments), result.Fact("thread_time", "duration", r.Seconds, result.Seconds),
		result.Cost("thread_cpu", "CPU", r.Cores, result.Cores))
	all.Row("frames per reader", result.Count("fewest_frames", "min", r.FewestFrames), result.Count("most_frames", "max", r.MostFrames),
		result.Cost("frame_rate", "max rate", float64(r.MostFrames)/r.Seconds, result.PerSecond).WithGoal(1))
	page("posts", "page of posts", r.PostsPage)
	page("comments", "page of comments", r.CommentsPage)
	page("feed", "feed of 300 sources", r.FeedPage)
	page("later_feed", "later feed page", r.LaterPage)
	page("discovery", "discovery page", r.FoundPage)
	all.Row("time to unsubscribe", out("out_banned", "banned", r.BanMs), out("out_left", "left", r.LeaveMs), out("out_blocked", "blocked", r.BlockMs))
}
