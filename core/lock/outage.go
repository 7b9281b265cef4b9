package lock

import "time"

// Outage is a time in which no node served, in Unix time. From can be up to Beat too early.
type Outage struct{ From, To time.Duration }

// Beat is the longest time between two entries while a job has a Plan. So a longer gap was an outage.
const Beat = 30 * time.Second
