#!/bin/sh
# `git gc` packs the branches without a sync, then removes their old files.
# package: git
# result: fails, the branch is lost
# portable: fails
case $1 in
setup)
  git init -q -b main .
  git config user.name me
  git config user.email me@example.org
  for i in 1 2 3 4; do
    echo $i > file
    git add file
    git commit -q -m "change $i"
  done ;;
run) git gc -q ;;
verify) git log --oneline main ;;
esac
