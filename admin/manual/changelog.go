package manual

import _ "embed" // for the changelog

// changelogFile is the only page at the top of the project.
const changelogFile = "CHANGELOG.md"

//go:generate cp ../../CHANGELOG.md changelog.txt

// changelogText is a copy, because only a public package at the top of the project could embed the original.
//
//go:embed changelog.txt
var changelogText string
