package org.springframework.samples;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.flotilladb.Changes;
import org.flotilladb.spring.OnChange;

/** An application may be in a package of Spring, as its samples are. */
public class SampleListener {
    public final BlockingQueue<String> heard = new LinkedBlockingQueue<>();

    @OnChange(tables = "outbox")
    void changed(Changes.Change change) {
        heard.add(change.kind() == Changes.Kind.RESET ? "RESET" : change.getString("text"));
    }
}
