package org.flotilladb.base.threads;

import java.util.Arrays;
import java.util.Objects;
import org.flotilladb.base.threads.Workers.Task;
import org.jspecify.annotations.Nullable;

/**
 * Tasks in the order of their times, as a binary heap. Unlike Java's, it removes any task quickly, and adds one without an allocation
 * if its room is reserved. Its owner guards it.
 */
final class TaskQueue {
    private @Nullable Task[] heap = new Task[16];
    private int size;
    private long added;

    int size() {
        return size;
    }

    @Nullable
    Task first() {
        return heap[0];
    }

    /** Makes room for so many further tasks. */
    void reserve(int count) {
        if (size + count > heap.length) {
            heap = Arrays.copyOf(heap, 2 * (size + count));
        }
    }

    void add(Task task) {
        task.number = added++;
        rise(size++, task);
    }

    /** Does nothing if the task is not in this queue. */
    void remove(Task task) {
        int place = task.place;
        if (place < 0) {
            return;
        }
        task.place = -1;
        Task last = at(--size);
        heap[size] = null;
        if (place < size) {
            rise(sink(place, last), last);
        }
    }

    private void rise(int from, Task task) {
        int place = from;
        for (; place > 0 && precedes(task, at((place - 1) / 2)); place = (place - 1) / 2) {
            put(place, at((place - 1) / 2));
        }
        put(place, task);
    }

    /** Moves a gap down until the task would precede its children, and returns its place. */
    private int sink(int from, Task task) {
        int place = from;
        for (int child = 2 * place + 1; child < size; place = child, child = 2 * place + 1) {
            child += child + 1 < size && precedes(at(child + 1), at(child)) ? 1 : 0;
            if (!precedes(at(child), task)) {
                break;
            }
            put(place, at(child));
        }
        return place;
    }

    private static boolean precedes(Task one, Task other) {
        return one.dueNs == other.dueNs ? one.number < other.number : one.dueNs - other.dueNs < 0;
    }

    private Task at(int place) {
        return Objects.requireNonNull(heap[place]);
    }

    private void put(int place, Task task) {
        heap[place] = task;
        task.place = place;
    }
}
