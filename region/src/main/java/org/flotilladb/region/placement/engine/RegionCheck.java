package org.flotilladb.region.placement.engine;

import java.util.List;
import org.flotilladb.region.placement.engine.PlacementOperator.Kind;
import org.flotilladb.region.placement.engine.view.RegionView;

/** Decides whether a Region needs an operator. Called for Regions without a running operator. */
@FunctionalInterface
public interface RegionCheck {
    /** The operator to start. */
    record Plan(Kind kind, String reason, List<OperatorStep> steps) {}

    /** Returns null if the Region needs nothing, or if no operator can start at the moment. */
    Plan check(RegionView region);
}
