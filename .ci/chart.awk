# Draws the ratios to PostgreSQL in docs/performance.md as SVG. .ci/figures calls it.
# The scale is logarithmic, so that half the speed has a bar as long as twice the speed.
BEGIN {
  FS = " *\\| *"
  title["follower"] = "The application is a node, and does not lead"
  title["cluster"] = "The application is a client of three servers"
  split("point-read=1 row by key,five-reads=transaction of 5 reads,range=range of 100 rows,index-read=10 rows by index," \
    "mostly-reads=95 % reads and 5 % updates,count=COUNT and SUM,point-update=update of 1 row,tpcb=TPC-B", pairs, ",")
  for (i in pairs) {
    split(pairs[i], pair, "=")
    label[pair[1]] = pair[2]
  }
  left = 190
  lowest = highest = 1
}
/^<!-- / { split($0, mark, " "); part = mark[2] }
part in title && $2 in label {
  bars++
  group[bars] = part; workload[bars] = $2; clients[bars] = $3; ratio[bars] = $6
  if ($6 + 0 > highest) highest = $6 + 0
  if ($6 + 0 < lowest) lowest = $6 + 0
}
function text(x, y, attributes, words) {
  body = body sprintf("<text x=\"%.0f\" y=\"%d\"%s>%s</text>\n", x, y, attributes, words)
}
function bar(x, y, width, clients) {
  body = body sprintf("<rect x=\"%.1f\" y=\"%d\" width=\"%.1f\" height=\"11\" fill=\"%s\"/>\n", x, y, width, clients == 1 ? "#1f5f8b" : "#7fb7dc")
}
END {
  unit = 440 / log(highest / lowest)
  equal = left - unit * log(lowest)
  text(12, 22, " font-size=\"15\" font-weight=\"bold\"", "Operations per second, as a multiple of PostgreSQL")
  bar(500, 12, 11, 1); text(516, 22, "", "1 client")
  bar(580, 12, 11, 16); text(596, 22, "", "16 clients")
  y = 26
  for (i = 1; i <= bars; i++) {
    if (group[i] != group[i - 1]) {
      y += 32
      text(12, y, " font-weight=\"bold\"", title[group[i]])
    }
    if (workload[i] != workload[i - 1] || group[i] != group[i - 1]) {
      y += 8
      text(left - 8, y + 16, " text-anchor=\"end\"", label[workload[i]])
    }
    end = equal + unit * log(ratio[i])
    bar(end < equal ? end : equal, y, end < equal ? equal - end : end - equal, clients[i])
    body = body sprintf("<path d=\"M%.1f %dv12\" stroke=\"#c0392b\"/>\n", equal, y)
    text((end > equal ? end : equal) + 5, y + 10, " font-size=\"11\"", ratio[i])
    y += 12
  }
  text(equal, y + 18, " text-anchor=\"middle\" fill=\"#c0392b\"", "PostgreSQL = 1; logarithmic scale")
  printf "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"680\" height=\"%d\" font-family=\"sans-serif\" font-size=\"12\">\n", y + 30
  printf "<rect width=\"100%%\" height=\"100%%\" fill=\"white\"/>\n%s</svg>\n", body
}
