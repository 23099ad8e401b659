package route

// HeaderPageAllowed marks a change by a page that a member cannot recognize as allowed. The console
// sets it, because a proxy may replace Host, and so does a gateway whose --cors has "*". A foreign
// page cannot: no response to a preflight request lists the header. It counts only where credentials do not.
const HeaderPageAllowed = "X-Witan-Page-Allowed"
