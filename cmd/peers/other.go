package main

// goals.sh can measure a second build of Ticketing in the same rounds. It records that build's workloads with
// otherPrefix before their names.
const otherPrefix = "other-"

// bothBuilds returns each workload, followed by that of the other build.
func bothBuilds(list []workload) []workload {
	var both []workload
	for _, w := range list {
		both = append(both, w, workload{otherPrefix + w.name, w.title + " (the other build)"})
	}
	return both
}

// comparingBuilds returns each ratio, followed by that of the other build, and by the ratio of the two builds.
func comparingBuilds(list []ratio) []ratio {
	var all []ratio
	for _, r := range list {
		other := figure{otherPrefix + r.a.workload, r.a.of}
		all = append(all, r,
			ratio{"… the same with the other build", other, r.b, ""},
			ratio{"… this build to the other", r.a, other, ""})
	}
	return all
}
