# Adds up lines such as "cpu 5.3 s, children 0.0 s, wall 10 s  tests/actors/", which the runner prints for each job.
/^cpu [0-9.]+ s, children / {
  split($10, path, "/")
  seconds[path[1] == "main" ? "(main)" : path[2]] += $2
}
/^checks: user / { seconds["(checks)"] += $3 + $6 }
END {
  for (folder in seconds) {
    printf "%6.0f s  %s\n", seconds[folder], folder | "sort -rn"
    total += seconds[folder]
  }
  close("sort -rn")
  printf "%6.0f s  in all\n", total
}
